using Store.Kubeadm;
using Xunit;
using static Store.Server.Tests.KubeadmSamples;

namespace Store.Server.Tests;

/// <summary>Tests the checks of what the kubelet reads.</summary>
public sealed class StaticPodTests : IDisposable
{
    static readonly EtcdManifest Member = new(Manifest());

    readonly string root = Directory.CreateTempSubdirectory("static-pods-").FullName;

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Theory]
    [InlineData("etcd.yaml.bak", "", "")]
    [InlineData("etcd.yaml~", "10.0.0.2", "10.0.0.9")]
    [InlineData("renamed", "name: etcd\n  namespace", "name: old\n  namespace")]
    [InlineData("duplicate-key.yaml", "kind: Pod", "kind: Pod\nkind: Pod")]
    public void A_copy_of_the_manifest_is_found_under_any_name(string name, string original, string replacement)
    {
        Write("etcd.yaml", Manifest());
        var copy = Write(name, original is "" ? Manifest() : Manifest().Replace(original, replacement));

        Assert.Equal([copy], new StaticPods(root).CopiesOf(Member));
        Assert.Contains(copy, new StaticPods(root).Check(Member, isManifestCurrent: true));
    }

    [Fact]
    public void Other_pods_and_the_files_that_the_kubelet_ignores_are_accepted()
    {
        Write("etcd.yaml", Manifest());
        Write(".etcd.yaml.swp", Manifest());
        Write("old/etcd.yaml", Manifest());
        Write("empty", "");
        File.CreateSymbolicLink(Path.Combine(root, "broken"), "missing");
        Write("etcd-migration.yaml", TemporaryPod.Bridge(Plan(), Member).Manifest);
        Write(
            "events.yaml",
            Manifest().Replace("name: etcd\n  names", "name: events\n  names").Replace("2380", "2390")
        );

        Assert.Null(new StaticPods(root).Check(Member, isManifestCurrent: true));
        Assert.NotNull(new StaticPods(root).Check(Member, isManifestCurrent: false));
    }

    [Fact]
    public void The_backup_agent_is_found_under_any_name()
    {
        var agent = Write("backups.yml", File.ReadAllText(Repository.At("store/samples/kubeadm-backup.yaml")));
        Write("etcd.yaml.bak", Manifest());

        Assert.Equal([agent], new StaticPods(root).BackupAgents);
    }

    [Theory]
    [InlineData("kubelet", null)]
    [InlineData("kubelet --config=/k/config.yaml", "/main")]
    [InlineData("kubelet --config /k/relative.yaml", "/k/pods")]
    [InlineData("kubelet --config=/k/config.yaml --config-dir=/k/d", "/second")]
    [InlineData("kubelet --pod-manifest-path=/flag --config=/k/config.yaml --config-dir=/k/d", "/flag")]
    public void The_static_pod_path_follows_the_precedence_of_the_kubelet(string command, string? expected)
    {
        Write("k/config.yaml", "staticPodPath: /main");
        Write("k/relative.yaml", """{"staticPodPath": "pods"}""");
        Write("k/d/10.conf", "staticPodPath: /first");
        Write("k/d/20.conf", "staticPodPath: /second");
        Write("k/d/30.conf", "maxPods: 5");
        Write("k/d/40.conf.bak", "staticPodPath: /ignored");

        Assert.Equal(expected, Kubelet.StaticPodPath(command.Split(' '), root));
    }

    [Fact]
    public void A_directory_is_recognized_under_another_path()
    {
        var data = Directory.CreateDirectory(Path.Combine(root, "data")).FullName;
        var link = Directory.CreateSymbolicLink(Path.Combine(root, "link"), data).FullName;
        var self = new HostProcess(Environment.ProcessId);

        Assert.True(self.Sees(data, link));
        Assert.False(self.Sees(data, root));
        Assert.Empty(Directory.GetFileSystemEntries(data));
    }

    string Write(string name, string text)
    {
        var path = Path.Combine(root, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
