using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Encryption;

/// <summary>
/// Enforces the <see cref="EncryptionPolicy"/> on everything that an agent writes or deletes. An agent with a key marks
/// the location before its first write. An agent without one looks for that marker before each write and deletion, so
/// it also stops in the middle of a backup.
/// </summary>
/// <param name="allowsUnencrypted">See <see cref="Loops.AgentOptions.AllowsUnencrypted"/>.</param>
sealed class EncryptionGuard(IBackupTarget target, bool hasKey, bool allowsUnencrypted) : IBackupTarget
{
    volatile bool hasMarked;

    /// <summary>The set for which the existing backups allow plaintext, so they need not be read again.</summary>
    volatile string? unencryptedSet;

    public string Location => target.Location;

    /// <summary>
    /// Checks the location ahead of a write, so that every agent reports a wrong configuration at once, and not when it
    /// takes over. A key does not interrupt unencrypted backups until its agent is ready to replace them.
    /// </summary>
    /// <exception cref="BackupException">The agent must not write to the backup set.</exception>
    public async Task CheckAsync(string directory, CancellationToken cancellationToken)
    {
        if (!hasKey)
            await RequireUnencryptedAsync(directory, cancellationToken);
        else if (
            !hasMarked
            && await LatestBackup.FindAsync(target, directory, cancellationToken) is not { IsEncrypted: false }
        )
            await MarkAsync(directory, cancellationToken);
    }

    public async Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        await AdmitAsync(name, cancellationToken);
        await target.PutAsync(name, content, cancellationToken);
        await RevokeIfOvertakenAsync(name, cancellationToken);
    }

    public async Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        await AdmitAsync(name, cancellationToken);
        if (!await target.PutNewAsync(name, content, cancellationToken))
            return false;
        await RevokeIfOvertakenAsync(name, cancellationToken);
        return true;
    }

    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        await AdmitAsync(name, cancellationToken);
        await target.DeleteAsync(name, cancellationToken);
    }

    public async Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken)
    {
        var content = await target.GetAsync(name, maxBytes, cancellationToken);
        // The catalog reads each new manifest before a backup, which reveals an agent that encrypts without a marker.
        if (!hasKey && content is not null && BackupName.IsManifest(name) && SignedJson.Read(content).HasMac)
            unencryptedSet = null;
        return content;
    }

    public Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken) =>
        target.GetAsync(name, from, bytes, cancellationToken);

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        target.ListAsync(prefix, cancellationToken);

    public Task<IReadOnlyList<StoredObject>> ListAsync(
        string prefix,
        string after,
        CancellationToken cancellationToken
    ) => target.ListAsync(prefix, after, cancellationToken);

    public Task<IReadOnlyList<string>> ListDirectoriesAsync(string prefix, CancellationToken cancellationToken) =>
        target.ListDirectoriesAsync(prefix, cancellationToken);

    public Task<DateTimeOffset?> FindHiddenVersionAsync(CancellationToken cancellationToken) =>
        target.FindHiddenVersionAsync(cancellationToken);

    public void Dispose() => target.Dispose();

    Task AdmitAsync(string name, CancellationToken cancellationToken) =>
        hasKey
            ? MarkAsync(BackupName.DirectoryOfObject(name), cancellationToken)
            : RequireUnencryptedAsync(BackupName.DirectoryOfObject(name), cancellationToken);

    async Task RequireUnencryptedAsync(string directory, CancellationToken cancellationToken)
    {
        var reason = await CheckBackupsAsync(directory, cancellationToken);
        // The marker is read last, so that as little time as possible passes before the write.
        if (await IsMarkedAsync(directory, cancellationToken))
            reason = EncryptionPolicy.Encrypted;
        if (reason is not null)
            throw Rejection(reason);
    }

    /// <summary>Deletes an unencrypted object if the location was marked while the object was being written.</summary>
    async Task RevokeIfOvertakenAsync(string name, CancellationToken cancellationToken)
    {
        if (hasKey || !await IsMarkedAsync(BackupName.DirectoryOfObject(name), cancellationToken))
            return;
        await target.DeleteAsync(name, cancellationToken);
        throw Rejection(EncryptionPolicy.Encrypted);
    }

    /// <summary>Returns why the existing backups do not allow plaintext, or <c>null</c> if they do.</summary>
    async Task<string?> CheckBackupsAsync(string directory, CancellationToken cancellationToken)
    {
        if (unencryptedSet == directory)
            return null;
        var latest = await LatestBackup.FindAsync(target, directory, cancellationToken)
            ?? LatestBackup.Of(await LatestBackup.FindAllAsync(target, cancellationToken));
        var reason = EncryptionPolicy.RejectPlaintext(latest, allowsUnencrypted);
        unencryptedSet = reason is null ? directory : null;
        return reason;
    }

    async Task MarkAsync(string directory, CancellationToken cancellationToken)
    {
        if (hasMarked)
            return;
        try
        {
            var marker = await ReadMarkerAsync(cancellationToken);
            if (marker is null)
            {
                var first = EncryptionPolicy.Mark(
                    await LatestBackup.FindAllAsync(target, cancellationToken),
                    directory
                );
                if (!await target.PutNewAsync(EncryptionMarker.Name, first.Serialize(), cancellationToken))
                    marker = await ReadMarkerAsync(cancellationToken);
            }
            if (marker?.Covers(directory) is false)
            {
                var next = new EncryptionMarker([.. marker.UnencryptedSets.Except([directory])]);
                await target.PutAsync(EncryptionMarker.Name, next.Serialize(), cancellationToken);
            }
            hasMarked = true;
        }
        catch (BackupException e) when (e.Failure != BackupFailure.Unreachable)
        {
            // Encrypted backups must continue with permissions for their set alone, and a full location must still
            // be cleaned up. Until an attempt succeeds, the encrypted backups themselves mark the location.
        }
    }

    async Task<bool> IsMarkedAsync(string directory, CancellationToken cancellationToken) =>
        (await ReadMarkerAsync(cancellationToken))?.Covers(directory) is true;

    BackupException Rejection(string reason) => new(BackupFailure.Misconfigured, $"{Location}: {reason}");

    async Task<EncryptionMarker?> ReadMarkerAsync(CancellationToken cancellationToken) =>
        await target.GetAsync(EncryptionMarker.Name, EncryptionMarker.MaxBytes, cancellationToken) is { } content
            ? EncryptionMarker.Parse(content)
            : null;
}
