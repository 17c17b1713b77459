using Store.Backup.Administration;
using Store.Backup.Format;
using Store.Protocol.Backup;
using Xunit;

namespace Store.Backup.Tests;

public sealed class LocationTests : IDisposable
{
    readonly MemoryTarget target = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => target.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_that_lacks_a_backup_is_reported(bool isStreamed)
    {
        using var source = new BackedUpMachine(target: target) { Layout = isStreamed ? Layout.Log : Layout.Files };
        var backups = await TakeAsync(source, 4);
        target.Objects.TryRemove(BackupName.ForManifest(backups[2]), out _);

        foreach (var operation in new[] { "list", "verify" })
        {
            var result = await RunAsync(target, new() { Operation = operation });
            Assert.Contains("1 backups up to revision", Assert.Single(result.Problems), StringComparison.Ordinal);
            Assert.Equal("stranded", result.Sets[0].Backups[^1].Status);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Verification_finds_a_flipped_bit_and_the_listing_shows_its_result(bool isStreamed)
    {
        using var source = new BackedUpMachine(target: target) { Layout = isStreamed ? Layout.Log : Layout.Files };
        var backups = await TakeAsync(source, 3);
        target.Objects[BackupName.Locate(backups[2], 0).Name][^1] ^= 1;

        Assert.Single((await RunAsync(target, new() { Operation = "verify" })).Problems);

        var listed = (await RunAsync(target, new() { Operation = "list" })).Sets[0].Backups;
        Assert.Equal(["verified", "verified", "damaged"], listed.Select(backup => backup.Status));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_is_complete_although_a_merge_overtakes_it(bool isStreamed)
    {
        using var source = new BackedUpMachine(target: target) { Layout = isStreamed ? Layout.Log : Layout.Files };
        var backups = await TakeAsync(source, 5);
        await source.Catalog.HoldAsync(backups[0], "audit", Token);
        var before = new MemoryTarget(target);
        await source.MergeAsync(new(backups[1..4], IsRewritten: true), Token);
        var copy = new MemoryTarget
        {
            Location = "copy",
            BeforePut = _ =>
            {
                foreach (var (name, content) in target.Objects)
                    before.Objects[name] = content;
                foreach (var name in before.Objects.Keys.Except(target.Objects.Keys))
                    before.Objects.TryRemove(name, out var _);
            },
        };

        await new LocationCopier(before, () => copy, _ => { }).RunAsync(Token);

        var again = await new LocationCopier(before, () => copy, _ => { }).RunAsync(Token);
        Assert.StartsWith("copied 0 objects", again.Summary, StringComparison.Ordinal);
        var result = await RunAsync(copy, new() { Operation = "verify" });
        Assert.Empty(result.Problems);
        Assert.Equal(["audit"], result.Sets[0].Backups[0].Holds);
        Assert.Equal(backups[^1].To, result.Sets[0].Backups[^1].LastRevision);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Copying_again_repairs_what_a_verification_has_found(int damaged)
    {
        using var source = new BackedUpMachine(target: target) { Layout = Layout.Log };
        var backups = await TakeAsync(source, 3);
        using var copy = new MemoryTarget { Location = "copy" };
        await new LocationCopier(target, () => copy, _ => { }).RunAsync(Token);
        copy.Objects[BackupName.Locate(backups[damaged], 0).Name][^1] ^= 1;
        Assert.NotEmpty((await RunAsync(copy, new() { Operation = "verify" })).Problems);

        await new LocationCopier(target, () => copy, _ => { }).RunAsync(Token);

        Assert.Empty((await RunAsync(copy, new() { Operation = "verify" })).Problems);
    }

    [Fact]
    public async Task Expiry_spares_a_held_backup_and_a_dry_run_changes_nothing()
    {
        using var source = new BackedUpMachine(target: target);
        List<Manifest> fulls = [];
        for (var day = 0; day < 3; day++)
        {
            source.Machine.Put("key", $"{day}");
            source.Advance(TimeSpan.FromDays(1));
            fulls.Add(await source.TakeFullAsync(Token));
        }
        await RunAsync(
            target,
            new()
            {
                Operation = "keep",
                Backup = fulls[0].Id,
                Hold = "audit",
            }
        );
        var expire = new AdministerRequest
        {
            Operation = "expire",
            PitrDays = 0,
            Hourly = 0,
            Daily = 0,
            Weekly = 0,
            MinFullBackups = 1,
        };

        var planned = await RunAsync(target, new(expire) { DryRun = true });

        Assert.Equal(fulls[1].Id, Assert.Single(planned.Sets[0].Backups).Id);
        Assert.Equal(3, (await source.Catalog.ReadAsync("", Token)).Backups.Count);
        await RunAsync(target, expire);
        Assert.Equal(2, (await source.Catalog.ReadAsync("", Token)).Backups.Count);
        var removal = new AdministerRequest { Operation = "expire", BackupSet = BackedUpMachine.Incarnation };
        await Assert.ThrowsAsync<BackupException>(() => RunAsync(target, removal));
        await RunAsync(target, new() { Operation = "release", Hold = "audit" });
        var running = await Assert.ThrowsAsync<BackupException>(() => RunAsync(target, removal, source.Clock));
        Assert.Contains("may still be running", running.Message, StringComparison.Ordinal);
        source.Advance(TimeSpan.FromDays(1));
        await RunAsync(target, removal, source.Clock);
        Assert.Empty(target.Objects);
    }

    static async Task<List<Manifest>> TakeAsync(BackedUpMachine source, int count)
    {
        List<Manifest> backups = [];
        while (backups.Count < count)
        {
            source.Machine.Put("key", $"{backups.Count}");
            backups.Add(await source.TakeNextAsync(Token));
        }
        return backups;
    }

    static async Task<AdministerResponse> RunAsync(
        MemoryTarget location,
        AdministerRequest request,
        TimeProvider? time = null
    )
    {
        using var guard = new Backup.Encryption.EncryptionGuard(location, hasKey: false, allowsUnencrypted: true);
        return await LocationOperations.RunAsync(new(guard, Key: null, time ?? TimeProvider.System), request, Token);
    }
}
