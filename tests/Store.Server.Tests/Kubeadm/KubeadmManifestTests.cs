using Store.Kubeadm;
using Store.Migrate;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;
using static Store.Server.Tests.KubeadmSamples;

namespace Store.Server.Tests;

/// <summary>Tests the manifests and the configuration that a kubeadm migration writes.</summary>
public sealed class KubeadmManifestTests
{
    [Fact]
    public void Changing_the_image_translates_the_flags_and_preserves_everything_else()
    {
        var migrated = new EtcdManifest(Manifest()).WithImage(StoreCluster);

        Assert.Equal("InitialCorruptCheck=true", migrated.Flag("feature-gates"));
        Assert.Equal("5s", migrated.Flag("watch-progress-notify-interval"));
        Assert.Equal(Manifest(), migrated.WithImage(Etcd).Text);
    }

    [Theory]
    [InlineData("--quota-backend-bytes\n    - \"2500\"", "--quota-backend-bytes=2500")]
    [InlineData("-quota-backend-bytes\n    - \"-1\"", "--quota-backend-bytes=-1")]
    [InlineData("-quota-backend-bytes=2500", "--quota-backend-bytes=2500")]
    public void Every_spelling_of_a_flag_is_written_as_one_word(string spelling, string written) =>
        Assert.Equal(
            Manifest().Replace("- --name", $"- {written}\n    - --name"),
            new EtcdManifest(Manifest().Replace("- --name", $"- {spelling}\n    - --name")).WithImage(Etcd).Text
        );

    [Fact]
    public void A_joining_member_can_never_bootstrap_a_cluster()
    {
        var original = new EtcdManifest(Manifest().Replace("- --name", "- --initial-cluster-state=new\n    - --name"));

        var joining = original.Joining([new("cp2", "https://b", ""), new("cp1", "https://a", "")]);

        Assert.Equal(
            ["--initial-cluster=cp1=https://a,cp2=https://b", "--initial-cluster-state=existing"],
            joining.Command.Where(word => word.StartsWith("--initial-cluster", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void The_bridge_pod_can_run_next_to_the_etcd_pod()
    {
        var pod = Yaml.Parse(
            TemporaryPod.Bridge(Plan(), new EtcdManifest(Manifest()).WithImage(StoreCluster)).Manifest
        );

        var server = Assert.Single(pod.Items("spec", "containers"));
        Assert.Null(server.Find("ports"));
        Assert.NotEmpty(server.Items("env"));
        Assert.NotEqual("etcd", pod.Text("metadata", "labels", "component"));
    }

    [Theory]
    [InlineData("kind: Pod", "kind: [")]
    [InlineData("- etcd\n", "- sh\n")]
    [InlineData("--name=cp2", "--config-file=/etc/etcd.yaml")]
    [InlineData("--name=cp2", "--name=cp2\n    - --wal-dir=/wal")]
    [InlineData("--name=cp2", "--name=cp2\n    - -wal-dir\n    - /wal")]
    [InlineData("- hostPath:", "- emptyDir:")]
    [InlineData("--data-dir=/var/lib/etcd", "--data-dir=/var/lib/etcd-restored")]
    public void A_manifest_whose_data_cannot_be_located_is_rejected(string original, string replacement) =>
        Assert.Throws<MigrationException>(() => new EtcdManifest(Manifest().Replace(original, replacement)));

    [Theory]
    [InlineData(" path: /var/lib/etcd", " path: /mnt/restored/", "/mnt/restored")]
    [InlineData("--data-dir=/var/lib/etcd", "--data-dir=/var/lib/etcd/restored", "/var/lib/etcd/restored")]
    [InlineData("- mountPath: /var/lib/etcd", "- subPath: a\n      mountPath: /var/lib/etcd/", "/var/lib/etcd/a")]
    public void The_data_is_located_through_the_mount(string original, string replacement, string expected)
    {
        var manifest = new EtcdManifest(Manifest().Replace(original, replacement));

        Assert.Equal(expected, manifest.HostDataDirectory);
        Assert.Equal(expected, manifest.WithImage(StoreCluster).HostDataDirectory);
        // The pod sees the container's paths.
        var restore = Yaml.Parse(TemporaryPod.Restore(Plan(), manifest, Plan().Nodes, "token", bump: 0).Manifest);
        Assert.Contains(
            $"--data-dir={manifest.DataDirectory}/migration/staged",
            EtcdManifest.CommandOf(restore.Items("spec", "initContainers").Last())
        );
        Assert.NotNull(new KubeadmConfiguration("etcd: {local: {}}", null).CheckDataDirectory(manifest));
        Assert.Null(
            new KubeadmConfiguration($"etcd: {{local: {{dataDir: {expected}}}}}", null).CheckDataDirectory(manifest)
        );
    }

    [Fact]
    public void A_single_member_that_was_restored_without_member_flags_is_accepted()
    {
        var manifest = new EtcdManifest(Manifest());
        var restored = new Member { PeerURLs = { "http://localhost:2380" }, ClientURLs = { manifest.ClientUrl } };

        Assert.Equal(Plan().Nodes, Preflight.NodesOf([restored], manifest));
        Assert.Throws<MigrationException>(() => Preflight.NodesOf([restored, restored], manifest));
    }

    [Fact]
    public void A_configuration_that_a_restore_has_rewound_is_repaired()
    {
        var original = new KubeadmConfiguration("etcd:\n  local:\n    dataDir: /var/lib/etcd\n", null);
        var migrated = original.For(Plan());
        var upgraded = StoreCluster with { Tag = "3.7.1-0.2.0" };

        Assert.Equal(migrated, original.Repaired(ServerKind.StoreCluster, StoreCluster, replaced: Etcd));
        Assert.Equal(migrated.Annotation, migrated.Repaired(ServerKind.StoreCluster, upgraded, Etcd).Annotation);
        Assert.Null(original.Repaired(ServerKind.StoreCluster, StoreCluster, replaced: null).Previous);
        var returned = migrated.Repaired(ServerKind.Etcd, Etcd, Etcd);
        Assert.Equal(original.Text, returned.Text);
        Assert.Equal(returned, returned.Repaired(ServerKind.Etcd, Etcd with { Tag = "3.6.5-0" }, Etcd));
    }

    [Fact]
    public void A_cause_that_ends_with_a_period_does_not_get_a_second_one() =>
        Assert.Equal("a. b", KubeadmCommand.Describe(new MigrationException("a."), "b"));

    [Theory]
    [InlineData("localhost/store:3.7.1-0")]
    [InlineData("localhost/etcd:dev")]
    [InlineData("localhost/etcd")]
    [InlineData("etcd:3.7.1-0")]
    public void An_image_that_kubeadm_cannot_configure_is_rejected(string image) =>
        Assert.Throws<ConfigurationException>(() => ServerImage.Parse(image));

    [Theory]
    [InlineData("")]
    [InlineData("    imageTag: 3.5.30-0\n")]
    public void A_rollback_restores_the_settings_that_the_migration_replaced(string settings)
    {
        var text = $"etcd:\n  local:\n    dataDir: /var/lib/etcd\n{settings}kind: ClusterConfiguration\n";

        var migrated = new KubeadmConfiguration(text, null).For(Plan());

        var local = Yaml.Parse(migrated.Text).Find("etcd", "local");
        Assert.Equal(StoreCluster, new(local.Text("imageRepository")!, local.Text("imageTag")!));
        Assert.Equal(migrated, migrated.For(Plan()));
        Assert.Equal(Etcd, migrated.Previous?.Image);
        Assert.Equal(text, migrated.For(Plan().WithTarget(ServerKind.Etcd, null)).Text);
        Assert.Contains(
            "3.6.5-0",
            migrated.For(Plan().WithTarget(ServerKind.Etcd, Etcd with { Tag = "3.6.5-0" })).Text
        );
    }
}
