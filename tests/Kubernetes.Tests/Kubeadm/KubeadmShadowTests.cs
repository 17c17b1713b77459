using System.Globalization;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Runs the kubeadm commands of store/docs/shadow.md on a cluster that has etcd.</summary>
[Collection(KubeadmHosts.Collection)]
[Soak(Shard.KubeadmShadow)]
public sealed class KubeadmShadowTests(ITestOutputHelper output)
{
    const string Pin = "kubectl -n shop get secret bank -o jsonpath={.data.pin} | base64 -d",
        Files = "find /etc/kubernetes /var/lib /opt /usr/local/bin /mnt -maxdepth 2 -name 'store*'",
        Images = "ctr -n k8s.io images list --quiet",
        Servers = "pidof etcd kube-apiserver",
        Mirror = "kubectl -n kube-system get pods -l component=store-shadow -o name";

    static readonly string Start = Block("shadow start").Split('\n')[1];

    [Fact]
    public Task A_shadow_restores_a_namespace_and_a_destroyed_etcd_and_leaves_nothing_behind() =>
        KubeadmHosts.UseAsync(1, async hosts =>
        {
            var host = hosts[0];
            await AgedCluster.CreateAsync(hosts);
            await host.RunAsync("mkdir /root/nfs; mount --bind /root/nfs /mnt");
            var before = await host.RunAsync($"{Files}; ls /etc/kubernetes; {Servers}");
            var images = await host.RunAsync(Images);
            await InstallAsync(host);
            await RejectBadInputAsync(host);

            output.WriteLine(await host.RunAsync(Block("shadow start")));
            await host.RunAsync(Block("kubectl delete namespace"));
            await RestoreInConsoleAsync(host);
            Assert.Equal("1234", await host.RunAsync(Pin));
            Assert.EndsWith(await host.RunAsync(Servers), before, StringComparison.Ordinal);
            await RequireProtectionAsync(host);
            await SurviveMistakesAsync(host);

            await RestoreEtcdAsync(host);

            output.WriteLine(await host.RunAsync($"{Block("remove --yes\n")}\n{Block("images remove")}"));
            Assert.Equal(before[..before.LastIndexOf('\n')], await host.RunAsync($"{Files}; ls /etc/kubernetes"));
            await host.UntilAsync($"! pidof store && test -z \"$({Mirror})\"");
            Assert.Equal(images, await host.RunAsync(Images));
            Assert.Equal("", await host.RunAsync("etcdctl get --keys-only --prefix /store"));
        });

    [Fact]
    public Task A_migration_continues_the_history_and_the_backups_of_a_shadow() =>
        MigratingCluster.UseAsync(output, async cluster =>
        {
            // The node's name does not sort first.
            var host = cluster.Hosts[^1];
            await host.RunAsync($"mkdir /root/nfs; mount --bind /root/nfs /mnt\n{Block("shadow start")}");
            await host.RunAsync(Block("kubectl delete namespace"));
            await host.RunAsync("etcdctl compact $(etcdctl get x -w fields | awk '/Revision/ { print $3; exit }')");

            await cluster.KillAtAsync(cluster.Migrate, host, "etcd is now read-only");
            await cluster.RunAsync(MigratingCluster.Rollback);
            await cluster.VerifyAsync(MigratingCluster.Etcd);
            await host.UntilAsync($"store standby status | grep 'Link: *following' && {Mirror} | grep .");

            await cluster.KillAtAsync(cluster.Migrate, host, "[keep]");
            await cluster.RunAsync(cluster.Migrate);
            await cluster.VerifyAsync(cluster.Image.Name);

            Assert.Equal(
                "/etc/kubernetes/manifests/store-backup.yaml",
                await host.RunAsync("find /etc/kubernetes /var/lib -maxdepth 2 -name '*store-*'")
            );
            await cluster.First.RunAsync("store restore --namespace shop --yes");
            Assert.Equal("1234", await host.RunAsync(Pin));
            await new BackupGuide([host]).RecoveryPointAsync();
            Assert.Single(await BackupSetsAsync(host));
        });

    static string Block(string part) => BackupGuide.Block(part, "shadow.md");

    static async Task InstallAsync(KubeadmHost host)
    {
        var (image, programs) = (await EtcdImage.CurrentAsync(), Path.GetDirectoryName(Binaries.Store));
        await host.RunAsync(
            $"""
            tar -czf store-0.1.0-linux-amd64.tar.gz -C {programs} store librocksdb.so
            cp {image.Archive} etcd-0.1.0-image-amd64.tar
            {Block("images import")}
            """
        );
    }

    static async Task RejectBadInputAsync(KubeadmHost host)
    {
        var image = Start[..Start.IndexOf(" --location", StringComparison.Ordinal)];
        (string Line, string Error)[] cases =
        [
            (Start, "/mnt/etcd-backups does not exist"),
            ($"{image} --data-dir {AgedCluster.DataDirectory}", "lost together with etcd"),
            ("store kubeadm shadow start --image localhost/etcd:9.9.9", "the container store does not run"),
        ];
        foreach (var (line, error) in cases)
            Assert.Contains(error, (await host.TryAsync(line)).Error, StringComparison.Ordinal);
    }

    static async Task RestoreInConsoleAsync(KubeadmHost host)
    {
        var token = TestContext.Current.CancellationToken;
        var scripts = await NodeProgram.InstallAsync("EndToEnd.Tests/Console", token, "console-shadow");
        using var console = host.Start($"unset KUBECONFIG; exec {Block("store console")}");
        var link = await console.ReadLineAsync();
        await host.RunAsync($"node {scripts}/shadow.js '' {scripts} '{link}'");
    }

    static async Task RequireProtectionAsync(KubeadmHost host)
    {
        foreach (var port in (int[])[2479, 2480])
            Assert.NotEqual(0, (await host.TryAsync($"curl -k https://127.0.0.1:{port}/version")).ExitCode);
        await host.RunAsync(
            "for pid in $(pidof store); do test -c /proc/$pid/root/etc/kubernetes/pki/etcd/ca.key; done"
        );
        var promotion = await host.TryAsync("store standby promote");
        Assert.Contains("store kubeadm migrate", promotion.Error, StringComparison.Ordinal);
        var withoutBackups = await host.TryAsync(Start[..Start.IndexOf(" --location", StringComparison.Ordinal)]);
        Assert.Contains("specify their --location again", withoutBackups.Error, StringComparison.Ordinal);
    }

    /// <summary>Tries a lost key, a wrong image, a broken or replaced location, and a swap without data.</summary>
    static async Task SurviveMistakesAsync(KubeadmHost host)
    {
        var status = Block("shadow status");
        await host.RunAsync("mv /etc/store-backup/key lost");
        Assert.Contains("does not contain their key", (await host.TryAsync(Start)).Error, StringComparison.Ordinal);
        Assert.Contains("is missing", (await host.TryAsync(status)).Output, StringComparison.Ordinal);
        await host.RunAsync("test ! -e /etc/store-backup/key; openssl rand -hex 32 > /etc/store-backup/key");
        Assert.Contains("use another key", (await host.TryAsync(status)).Output, StringComparison.Ordinal);
        await host.RunAsync("mv lost /etc/store-backup/key");

        var mistyped = await host.TryAsync(Start.Replace(" --location", "9 --location", StringComparison.Ordinal));
        Assert.Contains("returns to its previous settings", mistyped.Error, StringComparison.Ordinal);
        await host.UntilAsync(status);

        await host.RunAsync("cd /mnt/etcd-backups; log=$(find . -name log); mv $log ../log; touch $log");
        await host.UntilAsync($"! {status.Trim()} >status && grep 'the backup failed' status");
        Assert.Contains("the backup failed", (await host.TryAsync(Start)).Error, StringComparison.Ordinal);
        await host.RunAsync("cd /mnt/etcd-backups; log=$(find . -name log); rm $log; mv ../log $log");
        await host.UntilAsync(status);

        await host.RunAsync("rm -r /mnt/etcd-backups; mkdir /mnt/etcd-backups");
        await host.UntilAsync($"! {status.Trim()}");
        await host.RunAsync($"{Start}\n{status}");

        await host.RunAsync("mount -t tmpfs late /mnt/etcd-backups");
        await host.UntilAsync($"{Block("backup-sets").Trim()} | tail -n +2 | grep .");
        await host.RunAsync("umount --lazy /mnt/etcd-backups");

        var servers = await host.RunAsync(Servers);
        foreach (var step in (string[])["pidof", "rmdir $ID"])
            Assert.NotEqual(
                0,
                (await host.TryAsync($"set +e; ID=failed DATA={AgedCluster.DataDirectory}\n{Block(step)}")).ExitCode
            );
        await host.RunAsync($"test -d {AgedCluster.DataDirectory}/member -a -e /etc/kubernetes/manifests/etcd.yaml");
        Assert.Equal(servers, await host.RunAsync(Servers));
    }

    /// <summary>The kubelet restarts etcd without data, so the shadow has begun another timeline by then.</summary>
    async Task RestoreEtcdAsync(KubeadmHost host)
    {
        var guide = new BackupGuide([host]);
        var ticks = await host.RunAsync(
            "for i in $(seq 12); do kubectl -n shop create configmap tick-$i >/dev/null; date +%s%3N; sleep 0.4; done"
        );
        long[] times = [.. ticks.Split('\n').Select(line => long.Parse(line, CultureInfo.InvariantCulture))];
        var second = times[7] / 1000 * 1000;
        await guide.RecoveryPointAsync();
        await host.RunAsync($"kill -KILL $(pidof etcd); rm -r {AgedCluster.DataDirectory}/*");
        await Kubectl.UntilAsync(
            async () => await BackupSetsAsync(host) is [_, _] ? null : "a second backup set",
            TimeSpan.FromMinutes(5)
        );

        var set = (await BackupSetsAsync(host))[^1];
        var point = $"--at {DateTimeOffset.FromUnixTimeMilliseconds(second):s}Z --backup-set {set}";
        var variables = $"{guide.Variables(host)} DATA={AgedCluster.DataDirectory} POINT='{point}'";
        output.WriteLine(await host.RunAsync($"{variables}\n{Block("snapshot export")}\n{Block("etcdutl snapshot")}"));
        await host.RunAsync("mv /etc/kubernetes/manifests/etcd.yaml .");
        await host.UntilAsync($"! {Block("shadow status").Trim()} >status && grep 'recoverable from' status");
        await host.RunAsync("mv etcd.yaml /etc/kubernetes/manifests");
        foreach (var step in (string[])["pidof", "rmdir $ID", "/readyz"])
            await host.RunAsync($"{variables}\n{Block(step)}");

        var restored = (await host.RunAsync("kubectl -n shop get configmaps -o name | grep -c tick")).Trim();
        output.WriteLine(
            $"restored {restored} of the writes at {string.Join(' ', times.Select(time => time - second))} ms"
        );
        // Recovery points are two seconds apart, and the shadow lags. A write can precede the time of its response.
        var (earliest, latest) = (second - 2_500, second + 100);
        Assert.InRange(
            int.Parse(restored, CultureInfo.InvariantCulture),
            times.Count(time => time < earliest),
            times.Count(time => time < latest)
        );
        Assert.Equal("1234", await host.RunAsync(Pin));
        Assert.Equal("3.5.30", (string?)(await MigratingCluster.StatusAsync(host))["version"]);
        await host.UntilAsync(
            "store standby status >status; grep -E 'Revision: +[0-9]{10}' status && grep -E 'Link: +following' status"
        );
    }

    /// <summary>Returns the IDs, starting with the latest.</summary>
    static async Task<string[]> BackupSetsAsync(KubeadmHost host) =>
        [
            .. (await host.RunAsync(Block("backup-sets")))
                .Split('\n')
                .Skip(1)
                .Select(row => row.Split(' ')[0])
                .Distinct(),
        ];
}
