module kvtool/tools/kubernetes-schema

go 1.27
