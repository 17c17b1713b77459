using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Runs kubeadm's own manifests, etcd runbooks and the backup guide on the drop-in image.</summary>
[Collection(KubeadmHosts.Collection)]
public sealed class KubeadmImageTests : IDisposable
{
    const string Pki = "/etc/kubernetes/pki/etcd";

    readonly string storage = Directory.CreateTempSubdirectory("backups-").FullName;

    [Fact]
    [Soak(Shard.KubeadmImage)]
    public Task A_cluster_on_the_image_supports_etcd_runbooks_and_point_in_time_recovery() =>
        KubeadmHosts.UseAsync(1, async hosts =>
        {
            var (host, guide) = (hosts[0], new BackupGuide(hosts));
            await host.InitAsync(await EtcdImage.CurrentAsync());
            await guide.InstallAsync(storage);
            await RunEtcdctlCommandsAsync(host);

            await CreateAsync(host, "in-snapshot");
            await guide.SaveSnapshotAsync();
            var status = await InPodAsync(host, "etcdutl snapshot status /var/lib/etcd/snapshot.db -w json");
            Assert.True(JsonElement.Parse(status).GetProperty("totalKey").GetInt64() > 100);

            await AssertPointInTimeRecoveryAsync(hosts, guide, "in-snapshot");

            // Like many playbooks, this one passes no member flags to the upstream etcdutl.
            await host.RunAsync("etcdutl snapshot restore /var/lib/etcd/snapshot.db --data-dir /var/lib/etcd/playbook");
            await guide.SwapDataAsync("playbook");
            await CreateAsync(host, "later");
            Assert.Equal("in-snapshot later", await ListAsync(host));

            await host.ResetAsync();
            Assert.Empty(await host.RunAsync("ls -A /var/lib/etcd; pidof etcd store || true"));
        });

    [Fact]
    [Soak(Shard.KubeadmImage)]
    public Task Three_nodes_share_backups_across_an_upgrade_and_are_restored_together() =>
        KubeadmHosts.UseAsync(3, async hosts =>
        {
            var (current, next) = (await EtcdImage.CurrentAsync(), await EtcdImage.NextAsync());
            await hosts[0].InitAsync(current);
            foreach (var host in hosts[1..])
            {
                await host.LoadAsync(current);
                await host.JoinAsync();
            }
            var guide = new BackupGuide(hosts);
            await guide.InstallAsync(storage);

            await hosts[0].LoadAsync(next);
            await hosts[0]
                .RunAsync(
                    $"""
                    kubectl -n kube-system get configmap kubeadm-config -o yaml |
                        sed 's/imageTag: .*/imageTag: {next.Tag}/' | kubectl replace -f -
                    kubeadm upgrade apply $(kubeadm version -o short) --yes --skip-phases preflight,addon
                    grep 'image: {next.Name}' /etc/kubernetes/manifests/etcd.yaml
                    """
                );
            var follower = await hosts[0]
                .RunAsync("etcdctl endpoint status --cluster | grep -v ', true, ' | head -1 | cut -d, -f2");
            await InPodAsync(
                hosts[0],
                $"etcdctl --endpoints {string.Join(',', hosts.Select(host => $"{host.Address}:2379"))} move-leader"
                    + $" {follower}"
            );

            await AssertPointInTimeRecoveryAsync(hosts, guide);
        });

    public void Dispose() => Directory.Delete(storage, recursive: true);

    static async Task AssertPointInTimeRecoveryAsync(KubeadmHost[] hosts, BackupGuide guide, params string[] earlier)
    {
        await CreateAsync(hosts[0], "wanted");
        var time = await guide.RecoveryPointAsync();
        await hosts[0].RunAsync("kubectl -n default delete configmap wanted");
        await CreateAsync(hosts[0], "unwanted");
        await guide.RecoveryPointAsync();

        await guide.RestoreAsync(time);
        foreach (var host in hosts)
            Assert.Equal(string.Join(' ', [.. earlier, "wanted"]), await ListAsync(host));
        await guide.RecoveryPointAsync();
    }

    static async Task RunEtcdctlCommandsAsync(KubeadmHost host)
    {
        await host.UntilAsync($"kubectl -n kube-system exec etcd-{host.Name} -- store --version");
        var status = JsonElement.Parse(await InPodAsync(host, "etcdctl endpoint status --cluster -w json"))[0];
        var header = status.GetProperty("Status").GetProperty("header");
        var added = JsonElement.Parse(
            await InPodAsync(host, "etcdctl member add new --learner --peer-urls https://10.99.0.99:2380 -w json")
        );
        var members = await InPodAsync(
            host,
            $"""
            etcdctl member remove {added.GetProperty("member").GetProperty("ID").GetUInt64():x} > /dev/null
            etcdctl member list
            """
        );
        Assert.StartsWith(
            $"{header.GetProperty("member_id").GetUInt64():x},",
            Assert.Single(members.Split('\n')),
            StringComparison.Ordinal
        );
        Assert.Equal(
            "/registry/namespaces/default",
            await InPodAsync(host, "etcdctl get /registry/namespaces/default --keys-only")
        );
        await InPodAsync(
            host,
            $"""
            etcdctl endpoint health -w table
            etcdctl endpoint hashkv -w table
            etcdctl compact {header.GetProperty("revision")}
            etcdctl defrag
            etcdctl alarm list
            etcdctl alarm disarm
            etcdctl move-leader {header.GetProperty("member_id").GetUInt64():x}
            etcdctl snapshot save /var/lib/etcd/job.db
            etcdctl snapshot status /var/lib/etcd/job.db -w table
            etcdutl snapshot restore /var/lib/etcd/job.db --data-dir /var/lib/etcd/j --bump-revision 9 --mark-compacted
            """
        );
    }

    static Task<string> InPodAsync(KubeadmHost host, string script) =>
        host.RunAsync(
            $"""
            kubectl -n kube-system exec etcd-{host.Name} -- /bin/sh -ec '
            export ETCDCTL_CACERT={Pki}/ca.crt ETCDCTL_CERT={Pki}/server.crt ETCDCTL_KEY={Pki}/server.key
            {script}'
            """
        );

    static Task<string> CreateAsync(KubeadmHost host, string name) =>
        host.RunAsync($"kubectl -n default create configmap {name}");

    /// <summary>Returns the sorted names of the test's ConfigMaps, as the host's own API server lists them.</summary>
    static Task<string> ListAsync(KubeadmHost host) =>
        host.UntilAsync(
            $"kubectl --server https://{host.Address}:6443 -n default get configmaps"
                + " --field-selector metadata.name!=kube-root-ca.crt -o jsonpath={.items[*].metadata.name}"
        );
}
