using Store.Agent.Verification;
using Xunit;

namespace Store.Agent.Tests;

public sealed class RestoreVerifierTests
{
    /// <summary>A file stands where the state is to be restored to. The disk refuses it as a full one does.</summary>
    [Fact]
    public async Task A_scratch_disk_that_takes_nothing_says_nothing_about_the_backups()
    {
        var cancelled = TestContext.Current.CancellationToken;
        using var backups = new BackedUpMachine(target: new MemoryTarget());
        backups.Machine.Put("a");
        var full = await backups.TakeFullAsync(cancelled);
        var drill = new RestoreVerifier(
            backups.Catalog,
            new(backups.Target, null),
            backups.Scratch,
            TimeProvider.System
        );
        Assert.Null((await drill.RunAsync(BackedUpMachine.Folder, null, cancelled)).Problem);

        await File.WriteAllTextAsync(backups.Scratch.PathOf($"drill-{full.Id}"), "", cancelled);
        var refused = await Assert.ThrowsAsync<BackupException>(() =>
            drill.RunAsync(BackedUpMachine.Folder, null, cancelled)
        );
        Assert.Equal(BackupFailure.Full, refused.Failure);
    }

    /// <summary>With as many bytes as before: only the time in the list tells.</summary>
    [Fact]
    public async Task Somebody_overwrites_all_manifests_and_the_drill_fails()
    {
        var cancelled = TestContext.Current.CancellationToken;
        using var backups = new BackedUpMachine();
        backups.Machine.Put("a");
        await backups.TakeFullAsync(cancelled);
        var drill = new RestoreVerifier(
            backups.Catalog,
            new(backups.Target, null),
            backups.Scratch,
            TimeProvider.System
        );
        Assert.Null((await drill.RunAsync(BackedUpMachine.Folder, null, cancelled)).Problem);

        foreach (var stored in await backups.Target.ListAsync(BackedUpMachine.Folder + "/backups/", cancelled))
        {
            await backups.Target.PutAsync(stored.Name, new byte[stored.Bytes], cancelled);
            File.SetLastWriteTimeUtc(Path.Combine(backups.Target.Location, stored.Name), DateTime.UnixEpoch);
        }
        Assert.Contains(
            "there is no full backup that can be restored",
            (await drill.RunAsync(BackedUpMachine.Folder, null, cancelled)).Problem,
            StringComparison.Ordinal
        );
        Assert.Empty((await backups.Catalog.ReadAsync(BackedUpMachine.Folder, cancelled)).Backups);
    }
}
