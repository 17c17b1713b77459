using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;
using Action = Store.Protocol.Etcdserverpb.AlarmRequest.Types.AlarmAction;

namespace EndToEnd.Tests;

/// <summary>
/// Tracks the cluster state that a client can infer from the responses so far. The generator uses it to choose the next
/// request.
/// </summary>
sealed class ClientModel
{
    readonly SortedSet<long>[] watches =
    [
        .. Enumerable.Range(0, ClusterUnderTest.Streams).Select(_ => new SortedSet<long>()),
    ];
    readonly HashSet<(int Stream, long Id)> compactedWatches = [];
    readonly long[] maxStartRevisions = new long[ClusterUnderTest.Streams];
    readonly HashSet<long> recreatedAt = [];

    public long Revision { get; private set; } = 1;
    public long Compacted { get; private set; }

    /// <summary>The revisions of physical compactions, whose obsolete data is known to be deleted.</summary>
    public List<long> Compactions { get; } = [];
    public SortedSet<long> Leases { get; } = [];
    public SortedSet<(ulong Member, AlarmType Type)> Alarms { get; } = [];

    public bool AuthEnabled { get; private set; }

    /// <summary>The password of each existing user, or <c>null</c> for a user without a password.</summary>
    public SortedDictionary<string, string?> Passwords { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The deleted users that had no password. Until etcd 3.5 has committed the deletion, it still rejects an
    /// authentication attempt with the error for a user without a password.
    /// </summary>
    public SortedSet<string> DeletedPasswordlessUsers { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The users that have authenticated since the last change to their password and since authentication was last
    /// enabled or disabled.
    /// </summary>
    public SortedSet<string> AuthenticatedUsers { get; } = new(StringComparer.Ordinal);

    /// <summary>The keys of all locks granted so far, including released ones.</summary>
    public List<ByteString> Locks { get; } = [];
    public List<LeaderKey> LeaderKeys { get; } = [];

    /// <summary>
    /// Returns whether a key was deleted and then recreated within the given revision. etcd crashes if it compacts at
    /// exactly that revision and a client then reads the key.
    /// </summary>
    public bool RecreatedKeyAt(long revision) => recreatedAt.Contains(revision);

    public SortedSet<long> LiveWatches(int stream) => watches[stream];

    /// <summary>
    /// Returns the highest start revision of the stream's watches. The server sends no progress notification before it
    /// reaches that revision. If a watch has started at a compacted revision, the result is <c>long.MaxValue</c>,
    /// because etcd waits indefinitely for that watch to catch up.
    /// </summary>
    public long MaxStartRevision(int stream) => maxStartRevisions[stream];

    /// <summary>
    /// Returns whether the ID belongs to a watch that started at a compacted revision and was therefore canceled
    /// immediately.
    /// </summary>
    public bool IsCompactedWatch(int stream, long watchId) => compactedWatches.Contains((stream, watchId));

    public void Update(Step step, Reply reply)
    {
        if (reply.Response is { } response)
            UpdateFromHeader(response);
        switch (step, reply.Response)
        {
            case (Step.Unary unary, { } granted):
                UpdateKeys(unary.Request, granted);
                UpdateUsers(unary.Request);
                break;
            case (Step.Acquire, LockResponse granted):
                Locks.Add(granted.Key);
                break;
            case (Step.Acquire, CampaignResponse elected):
                LeaderKeys.Add(elected.Leader);
                break;
            case (Step.WatchCreate create, WatchResponse { Canceled: false } created):
                var isCompacted = create.Request.StartRevision != 0 && create.Request.StartRevision < Compacted;
                if (isCompacted)
                    compactedWatches.Add((create.Stream, created.WatchId));
                else
                    watches[create.Stream].Add(created.WatchId);
                maxStartRevisions[create.Stream] = isCompacted
                    ? long.MaxValue
                    : Math.Max(maxStartRevisions[create.Stream], create.Request.StartRevision);
                break;
            case (Step.WatchCancel cancel, _):
                watches[cancel.Stream].Remove(cancel.WatchId);
                break;
            case (Step.WatchReset, _):
                foreach (var stream in watches)
                    stream.Clear();
                compactedWatches.Clear();
                Array.Clear(maxStartRevisions);
                break;
            case (Step.Snapshot snapshot, _):
                Compacted = Math.Max(Compacted, snapshot.Revision);
                Compactions.Add(snapshot.Revision);
                break;
        }
    }

    void UpdateKeys(IMessage request, IMessage response)
    {
        switch (request)
        {
            case CompactionRequest compaction:
                Compacted = compaction.Revision;
                if (compaction.Physical)
                    Compactions.Add(compaction.Revision);
                break;
            case TxnRequest when RecreatesKey((TxnResponse)response):
                recreatedAt.Add(((TxnResponse)response).Header.Revision);
                break;
            case LeaseGrantRequest:
                Leases.Add(((LeaseGrantResponse)response).ID);
                break;
            case LeaseRevokeRequest revoke:
                Leases.Remove(revoke.ID);
                break;
            case AlarmRequest { Action: Action.Activate } alarm when alarm.Alarm != AlarmType.None:
                Alarms.Add((alarm.MemberID, alarm.Alarm));
                break;
            case AlarmRequest { Action: Action.Deactivate } alarm:
                Alarms.Remove((alarm.MemberID, alarm.Alarm));
                break;
        }
    }

    static bool RecreatesKey(TxnResponse response)
    {
        var done = Flatten(response).ToList();
        var deletion = done.FindIndex(operation => operation.ResponseDeleteRange is { Deleted: > 0 });
        return deletion >= 0 && done.FindIndex(deletion, operation => operation.ResponsePut is not null) >= 0;
    }

    static IEnumerable<ResponseOp> Flatten(TxnResponse response) =>
        response.Responses.SelectMany(operation => operation.ResponseTxn is { } nested ? Flatten(nested) : [operation]);

    void UpdateUsers(IMessage request)
    {
        switch (request)
        {
            case AuthUserAddRequest add:
                Passwords[add.Name] = add.Options is { NoPassword: true } ? null : add.Password;
                DeletedPasswordlessUsers.Remove(add.Name);
                break;
            case AuthUserChangePasswordRequest change:
                // Changing the password has no effect for a user that was created without one.
                if (Passwords.GetValueOrDefault(change.Name) is not null)
                    Passwords[change.Name] = change.Password;
                AuthenticatedUsers.Remove(change.Name);
                break;
            case AuthUserDeleteRequest delete:
                if (Passwords.GetValueOrDefault(delete.Name) is null)
                    DeletedPasswordlessUsers.Add(delete.Name);
                Passwords.Remove(delete.Name);
                AuthenticatedUsers.Remove(delete.Name);
                break;
            case AuthenticateRequest login:
                AuthenticatedUsers.Add(login.Name);
                break;
            case AuthEnableRequest:
                AuthEnabled = true;
                break;
            case AuthDisableRequest:
                AuthEnabled = false;
                AuthenticatedUsers.Clear();
                break;
        }
    }

    void UpdateFromHeader(IMessage response)
    {
        if (response.Descriptor.FindFieldByName("header")?.Accessor.GetValue(response) is ResponseHeader header)
            Revision = Math.Max(Revision, header.Revision);
    }
}
