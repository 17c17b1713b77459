using Store.Protocol.Replication;
using Store.State.Auth;
using Store.State.Links;
using Store.Storage.Import;
using Store.Telemetry.Throttling;

namespace Store.Replication.Sources;

/// <summary>
/// Replicates etcd's users and roles. etcd does not return password hashes, so each change requires a snapshot. It is
/// downloaded while the keys continue to be replicated, unless etcd has enabled authentication: the target would serve
/// the new keys to every client until it has the users.
/// </summary>
/// <param name="path">The temporary file for the snapshot.</param>
/// <param name="copied">The version of the users that the target already has.</param>
sealed class EtcdUsers(EtcdClient etcd, string path, (bool Enabled, ulong Revision) copied) : IDisposable
{
    /// <summary>etcd writes each request for the version to its log.</summary>
    const long CheckIntervalMs = 5_000;

    /// <summary>The pause between downloads from etcd 3.4, which reports no version.</summary>
    const long RefreshIntervalMs = 300_000;

    readonly CancellationTokenSource disposed = new();
    (bool Enabled, ulong Revision) known = copied;
    Task<AuthState>? download;
    long checkDueMs;
    long refreshDueMs = Environment.TickCount64 + RefreshIntervalMs;
    int logins;
    bool isDownloadFinal;
    bool isKnownFinal;

    /// <summary>Whether the target serves clients, so that its users must be current before a switchover too.</summary>
    public bool AreServed { get; init; }

    /// <summary>The users from the latest download, or <c>null</c> if the target's copy has the latest.</summary>
    public AuthState? Changed { get; private set; }

    /// <summary>Completes when the temporary file is free for the snapshot of a copy.</summary>
    public Task WaitForFileAsync(CancellationToken cancellationToken) =>
        Task.WhenAny(download ?? Task.CompletedTask).WaitAsync(cancellationToken);

    /// <summary>Returns the users in the snapshot of a copy, which replace all earlier ones.</summary>
    public AuthState ReadCopy(SnapshotArchive snapshot)
    {
        var users = BackendChanges.AuthOf(snapshot.Read);
        known = (users.Enabled, users.Revision);
        isKnownFinal = false;
        download = null;
        Changed = null;
        return users;
    }

    /// <summary>Starts a download if the users have changed, and collects one that has completed.</summary>
    /// <param name="isFenced">Whether etcd is fenced. The method then waits until the users are current.</param>
    public async Task UpdateAsync(bool isFenced, TokenBucket throttle, CancellationToken cancellationToken)
    {
        // The client gets a token with its first request after etcd has enabled authentication.
        var hasLoggedIn = logins != etcd.Current.Logins;
        logins = etcd.Current.Logins;
        var isUrgent = isFenced || (AreServed && hasLoggedIn && !known.Enabled);
        if (download is not null && (isUrgent || download.IsCompleted))
            await CollectAsync(cancellationToken);
        if (download is not null || (!isUrgent && Environment.TickCount64 < checkDueMs))
            return;
        checkDueMs = Environment.TickCount64 + CheckIntervalMs;
        isKnownFinal &= isFenced;
        var version = await etcd.AuthVersionAsync(cancellationToken);
        if (version is null ? !await MayHaveChangedAsync(isFenced, isUrgent, cancellationToken) : version == known)
            return;
        isDownloadFinal = isFenced;
        download = DownloadAsync(throttle, disposed.Token);
        if (isUrgent || (AreServed && version is { Enabled: true } && !known.Enabled))
            await CollectAsync(cancellationToken);
    }

    public void Dispose()
    {
        disposed.Cancel();
        disposed.Dispose();
    }

    /// <summary>etcd 3.4 reports no version, so only a snapshot of the fenced cluster is known to be current.</summary>
    async Task<bool> MayHaveChangedAsync(bool isFenced, bool isUrgent, CancellationToken cancellationToken)
    {
        var isDue = isFenced ? !isKnownFinal : isUrgent || (AreServed && Environment.TickCount64 >= refreshDueMs);
        if (!isDue)
            return false;
        refreshDueMs = Environment.TickCount64 + RefreshIntervalMs;
        return known.Revision > AuthView.Initial.Revision || (await etcd.UsersAsync(cancellationToken)).Users.Count > 0;
    }

    async Task CollectAsync(CancellationToken cancellationToken)
    {
        var running = download!;
        download = null;
        Changed = await running.WaitAsync(cancellationToken);
        known = (Changed.Enabled, Changed.Revision);
        isKnownFinal = isDownloadFinal;
    }

    async Task<AuthState> DownloadAsync(TokenBucket throttle, CancellationToken cancellationToken)
    {
        try
        {
            await etcd.SaveAsync(path, throttle, cancellationToken);
            using var snapshot = SnapshotArchive.Open(path, HashCheck.Required);
            return BackendChanges.AuthOf(snapshot.Read);
        }
        finally
        {
            if (File.Exists(path))
                File.Delete(path);
        }
    }
}
