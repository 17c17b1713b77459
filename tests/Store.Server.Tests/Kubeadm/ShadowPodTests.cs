using System.Text.Json.Nodes;
using Store.Config;
using Store.Kubeadm;
using Store.Protocol;
using Store.Protocol.Replication;
using Xunit;

namespace Store.Server.Tests;

public sealed class ShadowPodTests : IDisposable
{
    readonly string root = Directory.CreateTempSubdirectory("shadow-pod-").FullName;
    EtcdManifest etcd;

    public ShadowPodTests()
    {
        foreach (var directory in (string[])["manifests", "pki", "backups"])
            Directory.CreateDirectory(Path.Combine(root, directory));
        foreach (
            var file in (string[])
                ["ca.crt", "ca.key", "server.crt", "server.key", "healthcheck-client.crt", "healthcheck-client.key"]
        )
            File.WriteAllText(Path.Combine(root, "pki", file), "");
        string[] flags =
        [
            $"cert-file={root}/pki/server.crt",
            $"key-file={root}/pki/server.key",
            $"trusted-ca-file={root}/pki/ca.crt",
            "quota-backend-bytes=8000000000",
        ];
        var added = string.Concat(flags.Select(flag => $"    - --{flag}\n"));
        etcd = new(KubeadmSamples.Manifest().Replace("    env:\n", $"{added}    env:\n", StringComparison.Ordinal));
    }

    string Running => Path.Combine(root, "manifests", "store-shadow.yaml");

    [Fact]
    public void The_member_has_the_quota_of_etcd_and_admits_only_its_clients()
    {
        var command = CommandOf(Create().Text, "store");

        var options = CommandLine.Read(command[1..]);

        Assert.Equal([etcd.ClientUrl], options.Shadow!.Urls);
        Assert.Equal($"{root}/pki/healthcheck-client.key", options.Shadow.Credentials.KeyFile);
        Assert.Superset(
            new HashSet<string>
            {
                "--quota-backend-bytes=8000000000",
                "--client-cert-auth=true",
                "--peer-client-cert-auth=true",
            },
            command.ToHashSet()
        );
    }

    [Fact]
    public void The_member_rejects_the_certificates_that_etcd_has_revoked_or_does_not_list()
    {
        var list = Path.Combine(Directory.CreateDirectory($"{root}/revoked").FullName, "clients.crl");
        var added = $"    - --client-crl-file={list}\n    - --client-cert-allowed-hostname=cp1\n    env:\n";
        etcd = new(etcd.Text.Replace("    env:\n", added, StringComparison.Ordinal));
        var pod = Create().Text;

        var options = CommandLine.Read(CommandOf(pod, "store")[1..]);

        Assert.All([options.ClientTls, options.PeerTls], tls =>
            Assert.Equal((list, "cp1"), (tls.CrlFile, tls.AllowedHostNames.Single()))
        );
        Assert.Contains($"mountPath: {root}/revoked", pod);
    }

    [Fact]
    public void The_agent_gets_its_options_and_keeps_them_after_a_migration()
    {
        var pod = Create(
            "--location=s3://bucket/etcd",
            "--s3-path-style",
            "--keep-daily=3",
            $"--s3-credentials-dir={root}/backups/"
        );

        var agent = pod.AgentPodFor(etcd.WithImage(KubeadmSamples.StoreCluster))!;

        string[] expected =
        [
            "--s3-path-style",
            "--keep-daily=3",
            $"--s3-credentials-dir={root}/backups",
            $"--endpoints={etcd.ClientUrl}",
        ];
        Assert.Superset(expected.ToHashSet(), CommandOf(agent, "agent").ToHashSet());
        Assert.Equal(
            ["/etc/store-backup/key", $"{root}/backups", $"{root}/pki", "/dev/null", "/dev/null", null],
            Yaml.Parse(agent).Items("spec", "volumes").Select(volume => volume.Text("hostPath", "path"))
        );
    }

    [Fact]
    public void A_container_cannot_read_the_keys_that_it_does_not_use()
    {
        var pod = Yaml.Parse(Create($"--location={root}/backups").Text);

        var hidden = pod.Items("spec", "containers")
            .Select(container =>
                string.Join(
                    ' ',
                    container
                        .Items("volumeMounts")
                        .Select(mount => Path.GetFileName(mount.Text("mountPath")!))
                        .Where(name => Path.GetExtension(name) == ".key")
                )
            );

        Assert.Equal(["ca.key", "ca.key server.key"], hidden);
    }

    [Fact]
    public void Another_key_restarts_the_pod()
    {
        string[] options = [$"--location={root}/backups", $"--encryption-key-file={root}/key"];
        BackupKeyFile.Generate($"{root}/key");
        var first = Create(options).Id;
        Assert.Equal(first, Create(options).Id);

        File.Delete($"{root}/key");
        BackupKeyFile.Generate($"{root}/key");

        Assert.NotEqual(first, Create(options).Id);
    }

    [Theory]
    [InlineData("12:00:10", null, null, true, false)]
    [InlineData("11:59:00", null, null, false, false)]
    [InlineData("12:00:10", "12:00:05", "Denied", true, false)]
    [InlineData("12:00:10", "12:00:15", "Denied", false, true)]
    [InlineData(null, "12:00:15", "Member", false, false)]
    [InlineData(null, "11:59:00", "Denied", false, false)]
    public void Backups_are_healthy_only_if_they_are_recent_and_not_failing(
        string? covered,
        string? failed,
        string? cause,
        bool isHealthy,
        bool needsAction
    )
    {
        var status = new JsonObject
        {
            ["recoverableTo"] = covered is null ? null : $"2027-01-05T{covered}Z",
            ["lastFailure"] = failed is null
                ? null
                : new JsonObject { ["at"] = $"2027-01-05T{failed}Z", ["failure"] = cause },
        };

        var finding = ShadowHealth.Describe(
            JsonNode.Parse(status.ToJsonString())!,
            since: new(2027, 1, 5, 12, 0, 0, TimeSpan.Zero)
        );

        Assert.Equal((isHealthy, needsAction), (finding.IsHealthy, finding.NeedsAction));
    }

    [Theory]
    [InlineData(EpochCause.Gap, true)]
    [InlineData(EpochCause.NewTimeline, false)]
    public void The_status_names_the_latest_gap_of_a_healthy_shadow(EpochCause cause, bool isNamed)
    {
        var status = new ReplicationStatus
        {
            Cluster = new()
            {
                Link = new() { Verification = new() },
                Progress = new(),
            },
            Epochs =
            {
                new Epoch
                {
                    Cause = cause,
                    StartRevision = 1123,
                    InitialRevision = 1138,
                },
            },
        };

        var finding = ShadowHealth.Describe(status);

        Assert.Equal((true, isNamed), (finding.IsHealthy, finding.Text.Contains("1138", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("--keep-daily requires --location", "--keep-daily=3")]
    [InlineData("does not exist", "--location=/no/such/mount")]
    [InlineData("--keep-daily must be", "--location=s3://bucket", "--keep-daily=many")]
    [InlineData("must be an IP address", "--metrics-address=localhost")]
    public void An_invalid_option_is_rejected(string error, params string[] options) =>
        Assert.Contains(
            error,
            Assert.Throws<ConfigurationException>(() => Create(options)).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Each_start_has_its_own_pod_ID_and_is_recognized_by_its_settings()
    {
        var built = Create();
        var (first, second) = (built.WithUniqueId(), built.WithUniqueId());

        Assert.NotEqual(first.Id, second.Id);
        Assert.True(first.IsInstanceOf(built));
        Assert.False(first.IsInstanceOf(Create($"--location={root}/backups")));
        Assert.False(new ShadowPod($"{first.Text}# edited").IsInstanceOf(built));
        Assert.False(new ShadowPod("kind: Pod").IsInstanceOf(built));
    }

    [Fact]
    public void A_paused_shadow_is_resumed_or_replaced_by_its_agent()
    {
        var (files, pod) = (new ShadowFiles(root), Create($"--location={root}/backups"));
        files.Write(pod);
        Assert.False(files.Retire(etcd));

        files.Pause();
        Assert.False(File.Exists(Running));
        Assert.Equal(pod.Text, files.Pod?.Text);
        files.Resume();
        Assert.Equal(pod.Text, File.ReadAllText(Running));
        files.Pause();

        Assert.True(files.Retire(etcd));
        Assert.Null(files.Pod);
        Assert.False(Directory.Exists(pod.DataDirectory));
        Assert.Single(new StaticPods(Path.GetDirectoryName(Running)!).BackupAgents);
        // The user chose a data directory that has other content.
        Assert.True(Directory.Exists(Path.Combine(root, "pki")));
    }

    public void Dispose() => Directory.Delete(root, recursive: true);

    ShadowPod Create(params string[] options) =>
        ShadowPodBuilder.Build(
            etcd,
            ShadowCommand.ReadRequest(
                ShadowCommand
                    .Create()
                    .Parse(["start", $"--image={KubeadmSamples.StoreCluster}", $"--data-dir={root}", .. options])
            )
        );

    static string[] CommandOf(string pod, string container) =>
        EtcdManifest.CommandOf(
            Yaml.Parse(pod).Items("spec", "containers").Single(one => one.Text("name") == container)
        );
}
