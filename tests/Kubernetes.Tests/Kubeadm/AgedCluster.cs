using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Gives a new control plane the past of one that has run for years: Secrets under two encryption keys, a restore that
/// changed the hostPath of etcd's data, a flag added by hand, a Helm release, a custom resource that owns a Secret, a
/// bound volume, and deleted objects in the history.
/// </summary>
sealed class AgedCluster(KubeadmHost first, string objects)
{
    /// <summary>The first host's data. Its /var/lib/etcd, which kubeadm's configuration names, is stale.</summary>
    public const string DataDirectory = "/var/lib/etcd-restored";

    const string EncryptionFile = "/etc/kubernetes/pki/encryption.yaml";

    /// <summary>Requests each object by name, so that the API server reads and decrypts it without its cache.</summary>
    const string ReadObjects =
        "kubectl -n aged get -o json secret/old-key secret/new-key secret/owned secret/sh.helm.release.v1.aged.v1"
        + " secret/sh.helm.release.v1.aged.v2 configmap/aged widget/owner pvc/data pv/aged";

    const string Definitions = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: widgets.example.com}
        spec:
          group: example.com
          scope: Namespaced
          names: {plural: widgets, kind: Widget}
          versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
        ---
        apiVersion: v1
        kind: PersistentVolume
        metadata: {name: aged}
        spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /var/lib/aged}}
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data, namespace: aged}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
        """;

    /// <summary>Creates the cluster on the first host, and lets the other hosts join it.</summary>
    public static async Task<AgedCluster> CreateAsync(KubeadmHost[] hosts)
    {
        var first = hosts[0];
        await ConfigureKeysAsync(first, 1);
        const string flag = $"{{name: encryption-provider-config, value: {EncryptionFile}}}";
        await first.RunAsync($"sed -i '/^etcd:/i apiServer: {{extraArgs: [{flag}]}}' init.yaml");
        await first.InitAsync();
        await CreateObjectsAsync(first);
        await ConfigureKeysAsync(first, 2, 1);
        await RestoreToAnotherDirectoryAsync(first);
        await WriteWithTheNewKeyAsync(first);
        foreach (var host in hosts[1..])
            await JoinAsync(host);
        return new(first, await first.UntilAsync(ReadObjects));
    }

    /// <summary>Joins a host, which needs the encryption keys because kubeadm does not distribute them.</summary>
    public static async Task JoinAsync(KubeadmHost host)
    {
        await ConfigureKeysAsync(host, 2, 1);
        await host.JoinAsync();
    }

    /// <summary>Asserts that the objects are unchanged, including their UIDs and resource versions.</summary>
    public async Task VerifyAsync()
    {
        Assert.Equal(objects, await first.UntilAsync(ReadObjects));
        foreach (var (secret, key) in new[] { ("old-key", "key1"), ("new-key", "key2") })
            await first.UntilAsync($"etcdctl get /registry/secrets/aged/{secret} | grep -ac k8s:enc:aescbc:v1:{key}:");
    }

    static Task<string> ConfigureKeysAsync(KubeadmHost host, params int[] numbers)
    {
        var keys = numbers.Select(number =>
            $"{{name: key{number}, secret: {Convert.ToBase64String([.. Enumerable.Repeat((byte)number, 32)])}}}"
        );
        return host.RunAsync(
            $"install -D /dev/stdin {EncryptionFile}",
            $$$"""
            apiVersion: apiserver.config.k8s.io/v1
            kind: EncryptionConfiguration
            resources:
              - resources: [secrets]
                providers:
                  - aescbc: {keys: [{{{string.Join(", ", keys)}}}]}
            """
        );
    }

    static async Task CreateObjectsAsync(KubeadmHost host)
    {
        await host.RunAsync(
            """
            mkdir -p aged/templates
            printf 'apiVersion: v2\nname: aged\nversion: 1.0.0\n' >aged/Chart.yaml
            kubectl create configmap aged --from-literal='color={{ .Values.color }}' --dry-run=client -o yaml \
                >aged/templates/configmap.yaml
            helm -n aged install aged ./aged --create-namespace --set color=red
            kubectl -n aged create secret generic old-key --from-literal=password=old
            """
        );
        await host.RunAsync("kubectl create -f -", Definitions);
        await host.UntilAsync(
            "kubectl -n aged apply -f - <<<'{apiVersion: example.com/v1, kind: Widget, metadata: {name: owner}}'"
        );
        var uid = await host.RunAsync("kubectl -n aged get widget owner -o jsonpath={.metadata.uid}");
        await host.RunAsync(
            "kubectl -n aged create -f -",
            $$"""
            apiVersion: v1
            kind: Secret
            metadata:
              name: owned
              ownerReferences: [{apiVersion: example.com/v1, kind: Widget, name: owner, uid: {{uid}}}]
            stringData: {password: owned}
            """
        );
        await host.UntilAsync("kubectl -n aged wait pvc/data --for=jsonpath={.status.phase}=Bound");
    }

    /// <summary>Restores etcd as most guides do. The API server restarts, and thereby loads the new key.</summary>
    static async Task RestoreToAnotherDirectoryAsync(KubeadmHost host)
    {
        var peer = $"https://{host.Address}:2380";
        await host.RunAsync(
            $"""
            etcdctl snapshot save aged.db
            etcdutl snapshot restore aged.db --data-dir {DataDirectory} --bump-revision 1000000 --mark-compacted \
                --name {host.Name} --initial-advertise-peer-urls {peer} --initial-cluster {host.Name}={peer}
            mkdir stopped
            mv /etc/kubernetes/manifests/*.yaml stopped
            sed -i 's|path: /var/lib/etcd$|path: {DataDirectory}|' stopped/etcd.yaml
            sed -i 's|^    - etcd$|&\n    - --election-timeout\n    - "1000"|' stopped/etcd.yaml
            """
        );
        await host.UntilAsync("! pidof etcd kube-apiserver kube-controller-manager kube-scheduler");
        await host.RunAsync("mv stopped/*.yaml /etc/kubernetes/manifests");
        await host.UntilAsync("kubectl get --raw /readyz");
        await host.UntilAsync($"kubectl -n kube-system get pod etcd-{host.Name} -o yaml | grep {DataDirectory}");
    }

    static Task<string> WriteWithTheNewKeyAsync(KubeadmHost host) =>
        host.RunAsync(
            """
            kubectl -n aged create secret generic new-key --from-literal=password=new
            helm -n aged upgrade aged ./aged --set color=blue
            kubectl -n aged create configmap deleted
            kubectl -n aged delete configmap deleted
            """
        );
}
