# A control plane with kvtool in the place of etcd. Set your repository and Kubernetes version, then:
#
#   docker build -f deploy/Dockerfile --target kubeadm -t registry.example/kvtool/etcd:3.7.1 .
#   docker push registry.example/kvtool/etcd:3.7.1
#   kubeadm init --config deploy/kubernetes/kubeadm.yaml
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.3
etcd:
  local:
    # kubeadm runs the image REPOSITORY/etcd:TAG, and reads the tag as etcd's version.
    imageRepository: registry.example/kvtool
    imageTag: 3.7.1
