using System.Globalization;
using System.Text;

namespace Kubernetes.Tests;

/// <summary>
/// Creates local PersistentVolumes. As with most fast disks, each volume is attached to one node, and its pod can run
/// only on that node.
/// </summary>
sealed class NodeVolumes(string storageClass)
{
    /// <summary>
    /// The sizes of the volumes on each node. A PVC is bound to the smallest volume that is large enough.
    /// </summary>
    static readonly string[] Sizes = ["256Mi", "256Mi", "256Mi", "1Gi", "1Gi", "1Gi"];

    /// <summary>
    /// Creates expandable volumes, each backed by a directory, for a cluster whose nodes run on this machine.
    /// </summary>
    /// <param name="run">The state directory of the scripts that started the cluster (KUBE_RUN).</param>
    public async Task CreateAsync(string run, IEnumerable<string> nodes)
    {
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata: {name: {{storageClass}}}
            provisioner: kubernetes.io/no-provisioner
            volumeBindingMode: WaitForFirstConsumer
            allowVolumeExpansion: true
            """
        );
        var volumes = new StringBuilder();
        foreach (var node in nodes)
        {
            for (var n = 0; n < Sizes.Length; n++)
            {
                var name = string.Create(CultureInfo.InvariantCulture, $"{storageClass}-{node}-{n}");
                var directory = Path.Combine(run, "volumes", name);
                // A killed test run may have left data in the directory.
                if (Directory.Exists(directory))
                    Directory.Delete(directory, recursive: true);
                Directory.CreateDirectory(directory);
                volumes.Append(Volume(name, directory, node, Sizes[n]));
            }
        }

        await Kubectl.ApplyAsync(volumes.ToString());
    }

    public async Task DeleteAsync()
    {
        await Kubectl.RunAsync("delete", "pv", "-l", $"story={storageClass}", "--ignore-not-found", "--wait=false");
        await Kubectl.RunAsync("delete", "storageclass", storageClass, "--ignore-not-found");
    }

    string Volume(string name, string directory, string node, string size) =>
        $$"""
            ---
            apiVersion: v1
            kind: PersistentVolume
            metadata:
              name: {{name}}
              labels: {story: {{storageClass}} }
              annotations: {pv.kubernetes.io/provisioned-by: storecluster.io/test-directories}
            spec:
              storageClassName: {{storageClass}}
              capacity: {storage: {{size}} }
              accessModes: [ReadWriteOnce]
              persistentVolumeReclaimPolicy: Retain
              local: {path: {{directory}} }
              nodeAffinity:
                required:
                  nodeSelectorTerms:
                    - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [{{node}}]}]

            """;
}
