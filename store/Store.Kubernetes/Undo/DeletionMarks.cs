using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Finds the start of deletions that the store cannot see. In a foreground or orphan deletion, Kubernetes marks the
/// owner, handles its dependents and only then removes the key. Helm does the same with the record of a release.
/// </summary>
/// <param name="mayWrite">Whether a compacted version may be stored briefly to have it decrypted.</param>
sealed class DeletionMarks(ObjectHistory history, EncryptedValues encrypted, bool mayWrite)
{
    /// <summary>
    /// Twice Helm's default timeout. An older mark was left by a failed uninstall, and must not move a plan back.
    /// </summary>
    const long MaxUninstallMs = 10 * 60_000;

    /// <summary>Returns the last revision before the deletions that a plan undoes.</summary>
    public async Task<long> BeforeAllAsync(ObjectUndoPlan plan)
    {
        var owners = plan.Objects.Where(each => each.IsEncryptedCreation && plan.Undone.Contains(each.Key));
        var latestRecords =
            from planned in plan.Objects
            where planned.IsCreation && (plan.Request.OnlyDeleted || plan.Request.To is null)
            let record = HelmRecord.Of(planned.Key)
            where record is not null
            group (planned, record.Revision) by (record.Namespace, record.Release) into release
            select release.MaxBy(each => each.Revision).planned;
        var earliest = plan.To.Revision;
        foreach (var planned in owners.Union(latestRecords))
        {
            var version = await ReadAsync(planned.Key, planned.Restored!, plan.To.Revision);
            var sinceMs = HelmRecord.Of(planned.Key) is null ? 0 : plan.To.TimeMs - MaxUninstallMs;
            var before = await BeforeAsync(planned.Key, version, plan.To.Revision, sinceMs);
            earliest = Math.Min(earliest, before.Revision);
        }
        return earliest;
    }

    /// <summary>Returns an object's last version without a mark, or the oldest one that can be reached.</summary>
    /// <param name="version">The version at the revision, or <c>null</c> if it is unreadable.</param>
    /// <param name="sinceMs">The Unix time of the oldest update that is undone.</param>
    public async Task<(JsonObject? Version, long Revision)> BeforeAsync(
        KubernetesKey key,
        JsonObject? version,
        long revision,
        long sinceMs = 0
    )
    {
        await using var updates = history
            .UpdatesAsync(key, revision)
            .TakeWhile(update => update.TimeMs >= sinceMs)
            .GetAsyncEnumerator();
        while ((version.IsTerminating() || HelmRecord.IsUninstalling(key, version)) && await updates.MoveNextAsync())
        {
            revision = updates.Current.Position.Revision - 1;
            version = await ReadAsync(key, updates.Current.Before.Value, revision);
        }
        return (version, revision);
    }

    async Task<JsonObject?> ReadAsync(KubernetesKey key, ByteString value, long revision) =>
        KubernetesObject.IsEncrypted(value)
            ? await encrypted.VersionAsync(key, value, revision, mayWrite)
            : KubernetesObject.Read(value);
}
