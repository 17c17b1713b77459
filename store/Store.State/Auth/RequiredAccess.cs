using System.Collections.Immutable;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Leases;

namespace Store.State.Auth;

/// <summary>The role or permission that an operation requires.</summary>
public enum AccessKind
{
    /// <summary>No authentication is required.</summary>
    Open,

    /// <summary>Requires any authenticated user.</summary>
    Authenticated,

    /// <summary>Requires the root role.</summary>
    Administrative,

    /// <summary>Requires the <see cref="AuthView.Backup"/> role or the root role.</summary>
    Backup,

    /// <summary>Requires the <see cref="AuthView.ReadWrite"/> role or the root role.</summary>
    Compact,

    /// <summary>Requires the <see cref="AuthView.History"/> role or the root role.</summary>
    ReadCompacted,

    /// <summary>Requires the caller to be the named user or to have the root role.</summary>
    ReadUser,

    /// <summary>Requires the named role or the root role.</summary>
    ReadRole,

    /// <summary>Requires read permission for at least one key.</summary>
    ReadAnyKey,

    /// <summary>Requires permission for all listed keys and leases.</summary>
    Keys,
}

/// <summary>Describes read or write access to a key or a key range.</summary>
/// <param name="RangeEnd">
/// The end of the range. As in the etcd API, it is empty for a single key, and a single zero byte means that the range
/// has no upper bound.
/// </param>
public readonly record struct KeyAccess(bool Writes, ByteString Key, ByteString RangeEnd);

/// <summary>Describes access to all keys that are attached to a lease at the time of the check.</summary>
public readonly record struct LeaseAccess(bool Writes, LeaseId Lease);

/// <summary>
/// The permissions that a request requires. Transactions are flattened, so the whole transaction is denied if any
/// operation in any branch or at any depth is denied. The RPC layer and the state machine both build this object from
/// the same request and pass it to <see cref="Authorization"/>.
/// </summary>
public sealed record RequiredAccess(AccessKind Kind)
{
    public static readonly RequiredAccess Open = new(AccessKind.Open);
    public static readonly RequiredAccess Authenticated = new(AccessKind.Authenticated);
    public static readonly RequiredAccess Administrative = new(AccessKind.Administrative);
    public static readonly RequiredAccess Backup = new(AccessKind.Backup);
    public static readonly RequiredAccess Compact = new(AccessKind.Compact);
    public static readonly RequiredAccess ReadCompacted = new(AccessKind.ReadCompacted);
    public static readonly RequiredAccess ReadAnyKey = new(AccessKind.ReadAnyKey);
    public static readonly RequiredAccess GrantLease = new(AccessKind.Authenticated) { WritesLeases = true };
    public static readonly RequiredAccess ReadEveryLease = new(AccessKind.Keys) { EveryLease = true };

    public ImmutableArray<KeyAccess> Keys { get; init; } = [];

    public ImmutableArray<LeaseAccess> Leases { get; init; } = [];

    /// <summary>
    /// Whether the request requires access to all existing leases. <see cref="Authorization"/> does not check this
    /// requirement, so the calling code must check it separately.
    /// </summary>
    public bool EveryLease { get; init; }

    /// <summary>
    /// Whether the operation changes leases. Any user may grant leases and may renew or revoke leases that have no
    /// keys. The only exception is backup-only users, which the RPC layer denies (see
    /// <see cref="AuthView.IsBackupOnly"/>).
    /// </summary>
    public bool WritesLeases { get; init; }

    /// <summary>Whether the operation accesses keys or leases without modifying them.</summary>
    public bool IsReadOnly =>
        Kind is AccessKind.Keys or AccessKind.Open
        && !Keys.Any(key => key.Writes)
        && !Leases.Any(lease => lease.Writes);

    /// <summary>The name of the user or role that is being read.</summary>
    public string Name { get; init; } = "";

    public static RequiredAccess ReadUser(string name) => new(AccessKind.ReadUser) { Name = name };

    public static RequiredAccess ReadRole(string name) => new(AccessKind.ReadRole) { Name = name };

    public static RequiredAccess Read(ByteString key, ByteString rangeEnd) =>
        new(AccessKind.Keys) { Keys = [new(false, key, rangeEnd)] };

    public static RequiredAccess For(RangeRequest request) => Read(request.Key, request.RangeEnd);

    public static RequiredAccess For(PutRequest request) => Collect(found => found.Add(request));

    public static RequiredAccess For(DeleteRangeRequest request) => Collect(found => found.Add(request));

    /// <summary>
    /// Returns the access that a restore requires. A point-in-time restore requires access to the whole range. Undoing
    /// a single revision can affect keys anywhere in the store, so those keys are checked individually instead.
    /// </summary>
    public static RequiredAccess For(Restore request) =>
        request.RevertedRevision != 0 ? new(AccessKind.Keys) : Restore(request.Key, request.RangeEnd);

    /// <summary>Returns the access that restoring a range requires, which is both read and write permission.</summary>
    public static RequiredAccess Restore(ByteString key, ByteString rangeEnd) =>
        new(AccessKind.Keys) { Keys = [new(false, key, rangeEnd), new(true, key, rangeEnd)] };

    /// <summary>
    /// Returns the access that a transaction requires. As in etcd, an empty transaction requires no permissions.
    /// </summary>
    public static RequiredAccess For(TxnRequest request)
    {
        var operation = Collect(found => found.Add(request));
        return operation.Keys.IsEmpty ? Open : operation;
    }

    public static RequiredAccess WriteLease(LeaseId lease) =>
        new(AccessKind.Keys) { Leases = [new(true, lease)], WritesLeases = true };

    public static RequiredAccess ReadLeases(IEnumerable<LeaseId> leases) =>
        new(AccessKind.Keys) { Leases = [.. leases.Select(lease => new LeaseAccess(false, lease))] };

    static RequiredAccess Collect(Action<AccessCollector> collect)
    {
        var found = new AccessCollector();
        collect(found);
        return new(AccessKind.Keys) { Keys = found.Keys.DrainToImmutable(), Leases = found.Leases.DrainToImmutable() };
    }

    sealed class AccessCollector
    {
        public ImmutableArray<KeyAccess>.Builder Keys { get; } = ImmutableArray.CreateBuilder<KeyAccess>();

        /// <summary>
        /// The distinct leases. Duplicates are removed because checking a lease requires checking all of its keys.
        /// </summary>
        public ImmutableArray<LeaseAccess>.Builder Leases { get; } = ImmutableArray.CreateBuilder<LeaseAccess>();

        readonly HashSet<long> leases = new(SeededHash.Comparer);

        /// <summary>
        /// Adds the access that a put requires. Attaching a key to a lease requires write permission for all keys of
        /// that lease. Revoking the lease requires the same permission.
        /// </summary>
        public void Add(PutRequest put)
        {
            Keys.Add(new(true, put.Key, ByteString.Empty));
            if (put.Lease != 0 && leases.Add(put.Lease))
                Leases.Add(new(true, new(put.Lease)));
            if (put.PrevKv)
                Keys.Add(new(false, put.Key, ByteString.Empty));
        }

        public void Add(DeleteRangeRequest delete)
        {
            Keys.Add(new(true, delete.Key, delete.RangeEnd));
            if (delete.PrevKv)
                Keys.Add(new(false, delete.Key, delete.RangeEnd));
        }

        /// <summary>
        /// Adds the access that a transaction requires. Comparisons count as reads because they reveal information
        /// about keys.
        /// </summary>
        public void Add(TxnRequest txn)
        {
            foreach (var compare in txn.Compare)
                Keys.Add(new(false, compare.Key, compare.RangeEnd));
            foreach (var operation in txn.Success)
                Add(operation);
            foreach (var operation in txn.Failure)
                Add(operation);
        }

        void Add(RequestOp operation)
        {
            if (operation.RequestRange is { } range)
                Keys.Add(new(false, range.Key, range.RangeEnd));
            if (operation.RequestPut is { } put)
                Add(put);
            if (operation.RequestDeleteRange is { } delete)
                Add(delete);
            if (operation.RequestTxn is { } nested)
                Add(nested);
        }
    }
}
