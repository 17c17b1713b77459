using System.Text.RegularExpressions;
using Xunit;

namespace Chaos.Tests;

/// <summary>
/// Checks the store's system calls for the sync that makes a rename durable. A power loss almost never shows that it is
/// missing, because ext4 commits all earlier renames with the next sync of any new file.
/// </summary>
public sealed partial class RenameTests
{
    [Fact]
    public async Task Every_rename_is_followed_by_a_sync_of_its_directory()
    {
        var renames = await TraceAsync(Binaries.Store);
        Assert.Contains(renames, rename => Path.GetExtension(rename.Target) == ".wal");
        Assert.DoesNotContain(renames, rename => !rename.IsSynced);
    }

    /// <summary>Starts, uses and stops a member. A rename is synced if that is its thread's next traced call.</summary>
    internal static async Task<List<(string Target, bool IsSynced)>> TraceAsync(string program)
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        var member = cluster[0];
        member.Program = Path.Combine(cluster.DirectoryPath, "traced");
        // With --daemonize, the store remains the child that receives the signals.
        await File.WriteAllTextAsync(
            member.Program,
            $"""
            #!/bin/sh
            exec strace --daemonize -ff -qq -y -z -e signal=none -e trace=/^rename,fsync,fdatasync \
                -o '{cluster.DirectoryPath}/thread' '{program}' "$@"
            """
        );
        File.SetUnixFileMode(member.Program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        member.Start();
        await member.WaitUntilReadyAsync(TestContext.Current.CancellationToken);
        // The values fill more than one WAL segment.
        for (var i = 0; i < 70; i++)
            await new KV.KVClient(member.Channel).PutAsync(Client.NewPut(Keys.Register(0), valueBytes: 1 << 20));
        await member.StopAsync(Wait.DefaultTimeout);
        return [.. Directory.GetFiles(cluster.DirectoryPath, "thread.*").Select(File.ReadAllLines).SelectMany(Renames)];
    }

    static IEnumerable<(string, bool)> Renames(string[] calls) =>
        from pair in calls.Zip(calls.Skip(1).Append(""))
        let target = RenameTarget().Match(pair.First).Groups[1].Value
        where target != ""
        select (target, SyncedPath().Match(pair.Second).Groups[1].Value == Path.GetDirectoryName(target));

    [GeneratedRegex("^rename.*\"([^\"]+)\"")]
    private static partial Regex RenameTarget();

    [GeneratedRegex(@"^fsync\(\d+<(.+)>\)")]
    private static partial Regex SyncedPath();
}
