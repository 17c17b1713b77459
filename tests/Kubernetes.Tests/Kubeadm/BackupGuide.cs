using System.Text.RegularExpressions;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Runs the shell blocks of store/docs/kubeadm-backups.md on control plane hosts, as they are written.
/// </summary>
sealed partial class BackupGuide(KubeadmHost[] hosts)
{
    public string Members => string.Join(',', hosts.Select(host => $"{host.Name}=https://{host.Address}:2380"));

    /// <summary>Installs the agents. The hosts share <paramref name="storage"/> as they would an NFS export.</summary>
    public async Task InstallAsync(string storage)
    {
        Directory.CreateDirectory(Path.Combine(storage, "etcd-backups"));
        var key = await hosts[0].RunAsync($"{Block("openssl rand")}\ncat /etc/store-backup/key");
        foreach (var host in hosts)
            await host.RunAsync(
                $"""
                mkdir -p /etc/store-backup; echo {key} > /etc/store-backup/key
                ln -sf {Binaries.Store} /usr/local/bin/store
                mount --bind {storage} /mnt
                cp {Repository.Root}/store/samples/kubeadm-backup.yaml .
                {Block("store-backup.yaml")}
                """
            );
        foreach (var host in hosts)
            await host.UntilAsync(Block("/status"));
    }

    /// <summary>Waits until all earlier writes are backed up, and returns a time that restores them.</summary>
    public async Task<string> RecoveryPointAsync()
    {
        var now = await hosts[0].RunAsync("date +%s%3N");
        const string covered = "$(curl -fsS 127.0.0.1:2385/status | grep -oP 'recoverableTo\": *\"\\K[^\"]+')";
        return await hosts[0].UntilAsync($"to={covered}; (($(date -d $to +%s%3N) > {now})); date -u +%FT%T.%3NZ");
    }

    public async Task RestoreAsync(string time)
    {
        var point = $"--at {time}";
        foreach (var host in hosts)
        {
            var output = await host.RunAsync($"{Variables(host)} POINT='{point}'\n{Block("snapshot restore")}");
            if (hosts.Length > 1)
                point = output[output.LastIndexOf("--at", StringComparison.Ordinal)..];
        }
        await SwapDataAsync();
    }

    /// <summary>Restarts the control plane on the data that was restored to /var/lib/etcd/ID.</summary>
    public async Task SwapDataAsync(string id = "restore-1")
    {
        foreach (var step in new[] { "pidof", "rmdir", "/readyz" })
            await Task.WhenAll(hosts.Select(host => host.RunAsync($"{Variables(host)} ID={id}\n{Block(step)}")));
    }

    /// <summary>Exports the backups on the first host, and copies the file rollback.db to the others.</summary>
    public async Task ExportAsync(string time)
    {
        await hosts[0].RunAsync($"POINT='--at {time}'\n{Block("snapshot export")}\ncp rollback.db /mnt");
        foreach (var host in hosts[1..])
            await host.RunAsync("cp /mnt/rollback.db .");
    }

    public Task SaveSnapshotAsync() => hosts[0].RunAsync($"{Variables(hosts[0])}\n{Block("snapshot save")}");

    public string Variables(KubeadmHost host) =>
        $"ID=restore-1 DATA=/var/lib/etcd NAME={host.Name} IP={host.Address} MEMBERS={Members}";

    /// <summary>Returns the only shell block of a page in store/docs that contains the text.</summary>
    public static string Block(string part, string page = "kubeadm-backups.md") =>
        Assert.Single(
            ShellBlock()
                .Matches(File.ReadAllText(Repository.At("store/docs", page)))
                .Select(block => block.Groups[1].Value),
            block => block.Contains(part, StringComparison.Ordinal)
        );

    [GeneratedRegex("```sh\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex ShellBlock();
}
