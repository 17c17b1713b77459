using Store.Backup.Catalog;
using Store.Backup.Encryption;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>A backup that is published on the unguarded target is one of version 0.1.0, which has no marker.</summary>
public sealed class EncryptionGuardTests : IDisposable
{
    const string First = BackedUpMachine.Incarnation,
        Second = "0000000000000022";

    static readonly BackupKey Key = BackupKey.TryParse(KeyFiles.Symmetric.AgentFile)!;

    readonly MemoryTarget location = new();
    int published;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_new_unencrypted_location_needs_the_flag_only_until_it_has_a_backup()
    {
        await AssertRejectedAsync(() => PublishAsync(Keyless()), "--unencrypted");
        await PublishAsync(Keyless(hasFlag: true));
        await PublishAsync(Keyless());
    }

    [Fact]
    public async Task An_existing_unencrypted_location_accepts_the_backup_set_of_a_restored_cluster()
    {
        await PublishAsync(location);
        await PublishAsync(Keyless(), set: Second);
        Assert.Equal(2, BackupSet.FindAll(await new BackupCatalog(location, null).ReadAsync("", Token)).Count);
    }

    [Theory]
    [InlineData(First, true)]
    [InlineData(First, false)]
    [InlineData(Second, true)]
    [InlineData(Second, false)]
    public async Task An_agent_without_the_key_changes_nothing_in_an_encrypted_location(string set, bool isMarked)
    {
        var encrypted = await PublishAsync(isMarked ? Keyed() : location, Key);
        var agent = Keyless(hasFlag: true);
        var directory = DirectoryOf(set);

        await AssertRejectedAsync(() => agent.CheckAsync(directory, Token));
        await AssertRejectedAsync(() =>
            agent.PutAsync(BackupName.ForPart(directory, "id", 0), "text"u8.ToArray(), Token)
        );
        await AssertRejectedAsync(() => PublishAsync(agent, set: set));
        await AssertRejectedAsync(() => new VerificationStore(agent, null).WriteAsync(directory, null!, Token));
        await AssertRejectedAsync(() => agent.DeleteAsync(BackupName.ForManifest(encrypted), Token));
    }

    [Fact]
    public async Task An_agent_with_a_key_claims_an_empty_location_before_its_first_backup()
    {
        var keyless = Keyless(hasFlag: true);
        await keyless.CheckAsync(DirectoryOf(First), Token);
        await Keyed().CheckAsync(DirectoryOf(First), Token);
        await AssertRejectedAsync(() => PublishAsync(keyless));
    }

    [Theory]
    [InlineData("/parts/")]
    [InlineData("/backups/")]
    public async Task An_upload_that_the_marker_overtakes_is_removed(string kind)
    {
        using var machine = new BackedUpMachine(target: Keyless(hasFlag: true));
        location.BeforePut = name =>
        {
            if (name.Contains(kind, StringComparison.Ordinal))
                location.Objects[EncryptionMarker.Name] = new EncryptionMarker([]).Serialize();
        };

        var failure = await Assert.ThrowsAsync<BackupException>(() => machine.TakeFullAsync(Token));

        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);
        Assert.DoesNotContain(location.Objects.Keys, name => name.Contains(kind, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Unencrypted_backups_continue_until_the_first_encrypted_one(bool isMarked)
    {
        var (keyless, keyed) = (Keyless(hasFlag: true), Keyed());
        await PublishAsync(keyless);
        await keyed.CheckAsync(DirectoryOf(First), Token);
        await PublishAsync(keyless);

        await PublishAsync(isMarked ? keyed : location, Key);

        await new BackupCatalog(keyless, null).ReadAsync(DirectoryOf(First), Token);
        await AssertRejectedAsync(() => PublishAsync(keyless));
    }

    [Fact]
    public async Task A_location_whose_key_was_removed_before_the_upgrade_stays_unencrypted()
    {
        await PublishAsync(location, Key);
        await PublishAsync(location);
        await PublishAsync(Keyless());
        await PublishAsync(Keyless(), set: Second);
        Assert.DoesNotContain(EncryptionMarker.Name, location.Objects.Keys);
    }

    [Fact]
    public async Task A_key_applies_to_all_backup_sets_of_an_unencrypted_location()
    {
        await PublishAsync(location, set: Second);
        await PublishAsync(Keyed(), Key);
        await AssertRejectedAsync(() => PublishAsync(Keyless(hasFlag: true), set: Second));
    }

    [Fact]
    public async Task An_upgrade_does_not_stop_the_unencrypted_cluster_of_a_location_that_has_both_kinds()
    {
        await PublishAsync(location, set: Second);
        await PublishAsync(location, Key);

        await PublishAsync(Keyed(), Key);
        var keyless = Keyless(hasFlag: true);
        await PublishAsync(keyless, set: Second);
        await AssertRejectedAsync(() => PublishAsync(Keyless(hasFlag: true), set: "0000000000000033"));

        await PublishAsync(Keyed(), Key, Second);
        await AssertRejectedAsync(() => PublishAsync(keyless, set: Second));
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"unencryptedSets": null}""")]
    public async Task A_damaged_marker_still_marks_the_location(string content)
    {
        location.Objects[EncryptionMarker.Name] = System.Text.Encoding.UTF8.GetBytes(content);
        await AssertRejectedAsync(() => PublishAsync(Keyless(hasFlag: true)));
        await PublishAsync(Keyed(), Key);
    }

    [Fact]
    public async Task A_damaged_manifest_does_not_make_a_location_unencrypted()
    {
        await PublishAsync(location, Key);
        location.Objects[BackupName.ForManifest(await PublishAsync(location, Key))] = [];
        await AssertRejectedAsync(() => PublishAsync(Keyless(hasFlag: true)));
    }

    [Fact]
    public async Task Encrypted_backups_continue_without_the_permission_to_write_the_marker()
    {
        location.BeforePut = name =>
        {
            if (name == EncryptionMarker.Name)
                throw new BackupException(BackupFailure.Denied, "access denied");
        };
        await PublishAsync(Keyed(), Key);
        await AssertRejectedAsync(() => PublishAsync(Keyless(hasFlag: true)));
    }

    public void Dispose() => location.Dispose();

    static string DirectoryOf(string set) => BackupName.DirectoryOf(BackedUpMachine.ClusterId, set);

    EncryptionGuard Keyed() => new(location, hasKey: true, allowsUnencrypted: false);

    EncryptionGuard Keyless(bool hasFlag = false) => new(location, hasKey: false, hasFlag);

    async Task<Manifest> PublishAsync(IBackupTarget target, BackupKey? key = null, string set = First)
    {
        published++;
        var manifest = TestManifests.Full(published, at: published) with { Incarnation = set, KeyId = key?.Id };
        await new BackupCatalog(target, key).PublishAsync(manifest, lastPart: default, Token);
        return manifest;
    }

    async Task AssertRejectedAsync(Func<Task> write, string flag = "--encryption-key-file")
    {
        var before = location.Objects.Keys.ToHashSet();
        location.BeforePut = name => Assert.Fail($"{name} was uploaded");
        var failure = await Assert.ThrowsAsync<BackupException>(write);
        location.BeforePut = null;
        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);
        Assert.Contains(flag, failure.Message, StringComparison.Ordinal);
        Assert.Equal(before, location.Objects.Keys.ToHashSet());
    }
}
