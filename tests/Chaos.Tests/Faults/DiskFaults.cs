using Store.Protocol;

namespace Chaos.Tests;

static class DiskFaults
{
    public static async Task StallAsync(Injection fault) =>
        await (await fault.ChooseHostAsync()).Disk.StallAsync(fault.Random.Seconds(0.5, 5));

    public static async Task FailAsync(Injection fault)
    {
        var host = await fault.ChooseHostAsync();
        var expected = host.ExpectedExits;
        host.ExpectedExits = [.. expected, ExitCode.IOError, ExitCode.DataCorrupt];
        host.Disk.Fail();
        await fault.HoldAsync();
        host.Member.Kill();
        host.ExpectedExits = expected;
        await host.Disk.RemountAsync();
        host.Member.Start();
    }

    public static async Task FillAsync(Injection fault)
    {
        var hosts = await fault.ChooseHostsAsync();
        foreach (var host in hosts)
        {
            host.ExpectedExits = host.ExpectedExits.Add(ExitCode.DiskFull);
            await host.Disk.FillAsync();
        }
        await fault.HoldAsync();
        foreach (var host in hosts)
            await host.Disk.FreeAsync();
        await fault.Cluster.WaitUntilHealthyAsync(hosts);
        foreach (var host in hosts)
            host.ExpectedExits = host.ExpectedExits.Remove(ExitCode.DiskFull);
    }

    /// <summary>Flips one bit of a file, which the member then finds at startup or while it runs.</summary>
    public static async Task FlipBitAsync(Injection fault)
    {
        var host = fault.ChooseHostToDamage();
        await fault.Cluster.WaitUntilHealthyAsync([host]);
        // A damaged member exits if it starts while no other member responds.
        host.ExpectedExits = host.ExpectedExits.Add(ExitCode.DataCorrupt);
        host.Member.Pause();
        var file = ChooseFile(fault.Random, host.DataDirectory);
        var path = Path.Combine(host.DataDirectory, file);
        var offset = fault.Random.NextInt64(FileFaults.UsedBytes(path));
        fault.Note($"{host}, byte {offset} of {file}");
        FileFaults.Flip(path, offset, bit: fault.Random.Next(8));
        if (fault.Random.OneIn(2))
            host.Member.Kill();
        host.Member.Start();
        host.Member.Resume();
    }

    /// <summary>Replaces one file or the whole data directory with an older copy.</summary>
    /// <remarks>
    /// An older copy can be indistinguishable from a member that was down, although the member has since acknowledged
    /// entries. No protocol survives its vote for a member that lacks them, so it returns after the others have them.
    /// </remarks>
    public static async Task RevertAsync(Injection fault)
    {
        var host = fault.ChooseHostToDamage();
        var copy = Path.Combine(host.DirectoryPath, "copy");
        await fault.Cluster.WaitUntilHealthyAsync(fault.Cluster.Hosts);
        host.Member.Kill();
        await Script.RunAsync($"cp -a '{host.DataDirectory}' '{copy}'");
        host.Member.Start();
        await fault.Cluster.WaitUntilHealthyAsync([host]);
        await fault.HoldAsync();

        host.Member.Kill();
        var part = fault.Random.OneIn(2) ? "" : ChooseFile(fault.Random, copy);
        fault.Note($"{host}, data/{part}");
        await Script.RunAsync(
            $"""
            target='{Path.Combine(host.DataDirectory, part)}'
            rm -rf "$target"
            mkdir -p "$(dirname "$target")"
            cp -a --sparse=never '{Path.Combine(copy, part)}' "$target"
            sync -f "$target"
            rm -rf '{copy}'
            """
        );
        await fault.Cluster.WaitUntilHealthyAsync(fault.Cluster.Hosts.Except([host]));
        host.ExpectedExits = host.ExpectedExits.Add(ExitCode.DataCorrupt);
        host.BeginIncarnation();
        host.Member.Start();
        await fault.Cluster.WaitUntilHealthyAsync([host]);
    }

    /// <summary>Returns a relative path. Each type of file is equally likely, however many files it has.</summary>
    static string ChooseFile(Random random, string directory)
    {
        var types = new DirectoryInfo(directory)
            .EnumerateFiles("*", SearchOption.AllDirectories)
            .Where(file => file.Length > 0)
            .Select(file => Path.GetRelativePath(directory, file.FullName))
            .Order(StringComparer.Ordinal)
            .GroupBy(file => Path.GetExtension(file));
        return random.Pick(random.Pick(types.ToList()).ToList());
    }
}
