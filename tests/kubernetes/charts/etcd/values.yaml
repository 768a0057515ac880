replicaCount: 1
clusterDomain: cluster.local
startFromSnapshot: {}
