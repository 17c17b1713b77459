using Grpc.Core;

namespace Testing;

/// <summary>The procedures that rewrite a site's history. Each kills the site's members first.</summary>
public static class SiteRepairs
{
    /// <summary>Saves a snapshot in the site's directory, and returns its path.</summary>
    public static async Task<string> SaveSnapshotAsync(this LoopbackSite site)
    {
        var path = Path.Combine(site.Cluster.DirectoryPath, "snapshot.db");
        await using var file = File.Create(path);
        using var call = site.Root.Maintenance.Snapshot(new());
        await foreach (var chunk in call.ResponseStream.ReadAllAsync())
            await file.WriteAsync(chunk.Blob.Memory);
        return path;
    }

    public static void Erase(this LoopbackSite site)
    {
        site.Kill();
        foreach (var member in site.Cluster.Members)
            Directory.Delete(member.DataDirectory, recursive: true);
    }

    public static async Task RestoreAsync(this LoopbackSite site, string snapshot)
    {
        site.Erase();
        foreach (var member in site.Cluster.Members)
            await RunAsync(
                member,
                "snapshot",
                "restore",
                snapshot,
                $"--name={member.Name}",
                $"--initial-cluster={site.Cluster.InitialCluster}",
                $"--initial-cluster-token={site.Cluster.Token}",
                $"--initial-advertise-peer-urls={member.PeerUrl}"
            );
        await site.StartAsync();
    }

    /// <summary>Leaves one running member.</summary>
    public static async Task RecoverAsync(this LoopbackSite site, MemberProcess survivor)
    {
        site.Kill();
        await RunAsync(survivor, "recover", "--yes");
        await site.StartAsync([survivor]);
    }

    /// <summary>Leaves one running member.</summary>
    public static async Task SalvageAsync(this LoopbackSite site, MemberProcess survivor)
    {
        site.Kill();
        var output = Path.Combine(survivor.DirectoryPath, "salvaged");
        await RunAsync(survivor, "salvage", $"--output-dir={output}");
        Directory.Delete(survivor.DataDirectory, recursive: true);
        Directory.Move(output, survivor.DataDirectory);
        await site.StartAsync([survivor]);
    }

    static async Task RunAsync(MemberProcess member, params string[] arguments) =>
        (
            await Shell.RunAsync(
                member.Program,
                [.. arguments, $"--data-dir={member.DataDirectory}"],
                environment: null,
                Wait.DefaultTimeout
            )
        ).Succeeded();
}
