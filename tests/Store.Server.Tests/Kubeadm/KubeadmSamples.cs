using Store.Kubeadm;

namespace Store.Server.Tests;

/// <summary>The parts of kubeadm's files that a migration reads.</summary>
static class KubeadmSamples
{
    public static readonly ServerImage Etcd = new("registry.example.com", "3.5.30-0"),
        StoreCluster = new("registry.example.com:5000/store", "3.7.1-0.1.0");

    public static string Manifest(string dataDirectory = "/var/lib/etcd") =>
        $"""
            apiVersion: v1
            kind: Pod
            metadata:
              labels:
                component: etcd
              name: etcd
              namespace: kube-system
            spec:
              containers:
              - command:
                - etcd
                - --advertise-client-urls=https://10.0.0.2:2379
                - --data-dir={dataDirectory}
                - --experimental-initial-corrupt-check=true
                - --experimental-watch-progress-notify-interval=5s
                - --initial-advertise-peer-urls=https://10.0.0.2:2380
                - --initial-cluster=cp2=https://10.0.0.2:2380
                - --name=cp2
                env:
                - name: ETCD_SNAPSHOT_COUNT
                  value: "5000"
                image: {Etcd}
                name: etcd
                ports:
                - containerPort: 2381
                volumeMounts:
                - mountPath: {dataDirectory}
                  name: etcd-data
              - image: sidecar
                name: sidecar
              hostNetwork: true
              volumes:
              - hostPath:
                  path: {dataDirectory}
                name: etcd-data

            """;

    public static MigrationPlan Plan(string dataDirectory = "/var/lib/etcd") =>
        new(
            ServerKind.StoreCluster,
            ServerKind.Etcd,
            Etcd,
            StoreCluster,
            Manifest(dataDirectory),
            [new("cp2", "https://10.0.0.2:2380", "https://10.0.0.2:2379")],
            "20260101-000000"
        );
}
