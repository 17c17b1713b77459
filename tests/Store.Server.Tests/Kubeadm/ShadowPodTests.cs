using Store.Commands.Kubeadm;
using Store.Config;
using Store.Protocol;
using Xunit;

namespace Store.Server.Tests;

public sealed class ShadowPodTests : IDisposable
{
    readonly string root = Directory.CreateTempSubdirectory("shadow-pod-").FullName;
    readonly EtcdManifest etcd;

    public ShadowPodTests()
    {
        foreach (var directory in (string[])["manifests", "pki", "backups"])
            Directory.CreateDirectory(Path.Combine(root, directory));
        foreach (
            var file in (string[])
                ["ca.crt", "server.crt", "server.key", "healthcheck-client.crt", "healthcheck-client.key"]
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
            ["/etc/store-backup/key", $"{root}/backups", $"{root}/pki", null],
            Yaml.Parse(agent).Items("spec", "volumes").Select(volume => volume.Text("hostPath", "path"))
        );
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
        ShadowPod.Create(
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
