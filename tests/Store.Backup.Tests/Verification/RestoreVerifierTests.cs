using Store.Backup.Format;
using Store.Backup.Verification;
using Xunit;

namespace Store.Backup.Tests;

public sealed class RestoreVerifierTests
{
    /// <summary>
    /// A regular file occupies the path of the scratch directory, so writes fail as they would on a full disk.
    /// </summary>
    [Fact]
    public async Task An_unwritable_scratch_directory_is_not_reported_as_a_problem_with_the_backups()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        using var backups = new BackedUpMachine(target: new MemoryTarget());
        backups.Machine.Put("a");
        var full = await backups.TakeFullAsync(cancellationToken);
        var verifier = new RestoreVerifier(
            backups.Catalog,
            new(backups.Target, null),
            backups.Scratch,
            TimeProvider.System
        );
        Assert.Null((await verifier.RunAsync(BackedUpMachine.DirectoryPath, null, cancellationToken)).Problem);

        await File.WriteAllTextAsync(backups.Scratch.PathOf($"verification-{full.Id}"), "", cancellationToken);
        var rejected = await Assert.ThrowsAsync<BackupException>(() =>
            verifier.RunAsync(BackedUpMachine.DirectoryPath, null, cancellationToken)
        );
        Assert.Equal(BackupFailure.Full, rejected.Failure);
    }

    [Fact]
    [Tier2]
    public async Task The_hash_is_compared_although_a_tenant_has_compacted_since_it_was_computed()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        using var backups = new BackedUpMachine { Machine = TenantSteps.Start() };
        backups.Machine.Create("shop");
        List<Manifest> taken = [];
        for (var round = 0; round < 3; round++)
        {
            backups.Machine.PutAs("shop", "key");
            backups.Machine.CompactAs("shop");
            backups.Machine.PutAs("shop", "key");
            taken.Add(await backups.TakeNextAsync(cancellationToken, withHash: round == 1));
        }
        var verifier = new RestoreVerifier(
            backups.Catalog,
            new(backups.Target, null),
            backups.Scratch,
            TimeProvider.System
        );

        var result = await verifier.RunAsync(BackedUpMachine.DirectoryPath, taken[1], cancellationToken);
        Assert.Equal((true, null), (result.HashCompared, result.Problem));
        var wrong = taken[1] with { KvHash = taken[1].KvHash + 1 };
        Assert.NotNull((await verifier.RunAsync(BackedUpMachine.DirectoryPath, wrong, cancellationToken)).Problem);
    }

    [Fact]
    public async Task A_verification_whose_keys_exceed_the_memory_fails_without_blaming_the_backup()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        using var backups = new BackedUpMachine();
        backups.Machine.Put(new string('k', 10_000));
        await backups.TakeFullAsync(cancellationToken);
        var verifier = new RestoreVerifier(
            backups.Catalog,
            new(backups.Target, null),
            backups.Scratch,
            TimeProvider.System
        )
        {
            State = new(maxBytes: 5_000),
        };

        var failure = await Assert.ThrowsAsync<BackupException>(() =>
            verifier.RunAsync(BackedUpMachine.DirectoryPath, null, cancellationToken)
        );

        Assert.Equal(BackupFailure.Full, failure.Failure);
        Assert.Contains("memory limit", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>The sizes do not change, so only the modification times in the listing reveal the change.</summary>
    [Fact]
    public async Task Restore_verification_fails_after_all_manifests_are_overwritten()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        using var backups = new BackedUpMachine();
        backups.Machine.Put("a");
        await backups.TakeFullAsync(cancellationToken);
        var verifier = new RestoreVerifier(
            backups.Catalog,
            new(backups.Target, null),
            backups.Scratch,
            TimeProvider.System
        );
        Assert.Null((await verifier.RunAsync(BackedUpMachine.DirectoryPath, null, cancellationToken)).Problem);

        foreach (
            var stored in await backups.Target.ListAsync(BackedUpMachine.DirectoryPath + "/backups/", cancellationToken)
        )
        {
            await backups.Target.PutAsync(stored.Name, new byte[stored.Bytes], cancellationToken);
            File.SetLastWriteTimeUtc(Path.Combine(backups.Target.Location, stored.Name), DateTime.UnixEpoch);
        }
        Assert.Contains(
            "no restorable full backup",
            (await verifier.RunAsync(BackedUpMachine.DirectoryPath, null, cancellationToken)).Problem,
            StringComparison.Ordinal
        );
        Assert.Empty((await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, cancellationToken)).Backups);
    }
}
