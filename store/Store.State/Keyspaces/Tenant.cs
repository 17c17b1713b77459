using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Mvcc;

namespace Store.State.Keyspaces;

/// <summary>
/// An immutable tenant definition. A tenant owns the keys under one prefix, and its users are those that hold its role.
/// </summary>
/// <param name="record">The replicated form, which must not be modified afterward.</param>
public sealed class Tenant(TenantRecord record)
{
    /// <summary>The prefix of the roles that are created together with a tenant.</summary>
    public const string RolePrefix = "store:tenant:";

    /// <summary>The maximum name length, which fits a Kubernetes namespace, a dot, and a resource name.</summary>
    public const int MaxNameLength = 320;

    /// <summary>
    /// The maximum length of a new key. Keys stay in memory, and those of Kubernetes are below 1 KiB.
    /// </summary>
    public const int MaxKeyBytes = 4 << 10;

    public TenantRecord Record => record;

    /// <summary>The ID, which is positive and never reused. ID 0 denotes the keys outside all tenants.</summary>
    public uint Id => record.Id;

    public string Name => record.Name;

    /// <summary>Whether the tenant was derived from a role, in which case its keys are not rewritten.</summary>
    public bool IsRoleTenant => !record.RolePrefix.IsEmpty;

    public string Role { get; } = record.RolePrefix.IsEmpty ? RolePrefix + record.Name : record.Name;

    /// <summary>The tenant's keys, as root sees them.</summary>
    public KeySpan Keys { get; } =
        KeySpan.OfPrefix(record.RolePrefix.IsEmpty ? Keyspace.PrefixOf(record.Id) : record.RolePrefix);

    public Keyspace Keyspace { get; } =
        new(record.RolePrefix.IsEmpty ? Keyspace.PrefixOf(record.Id) : ByteString.Empty, record.LeaseMask);

    /// <summary>
    /// The keyspace that root gets by selecting the tenant. A role tenant's users are confined to its prefix by their
    /// permissions, which do not restrict root.
    /// </summary>
    public Keyspace KeyspaceForRoot =>
        IsRoleTenant ? new Keyspace(ByteString.Empty, record.LeaseMask) { Bounds = Keys } : Keyspace;

    public TenantState State => record.Operation is { EndRevision: 0 } running ? running.State : TenantState.Active;

    /// <summary>Whether an operation such as a restore or a move is running, during which it is not served.</summary>
    public bool IsFenced => State != TenantState.Active;

    /// <summary>Whether another cluster may be serving the tenant, because of a move in either direction.</summary>
    public bool IsServedElsewhere => State is TenantState.Moved or TenantState.Receiving;

    /// <summary>Whether the tenant's users are locked out. Its data stays consistent and available to root.</summary>
    public bool IsSuspended => record.Suspended || record.SuspendedByOwner;

    /// <summary>The auth revision at which the tenant was created, or its fence or suspension last changed.</summary>
    public ulong Since => record.Since;

    /// <summary>The approximate memory usage, in bytes.</summary>
    public long Bytes { get; } = 1_500 + 2L * record.CalculateSize();

    /// <summary>The lowest revision to which the tenant can be restored, given enough history or backups.</summary>
    public long FirstRestorable => Math.Max(record.CreatedRevision, record.ForgottenUntil);

    /// <summary>
    /// Returns the revision itself, unless the tenant was fenced at that revision. In that case, its keys may have been
    /// partially restored or imported, and the result is the revision at which it was fenced.
    /// </summary>
    public long LastVisible(long revision) =>
        IsFenced && revision > record.Operation.StartRevision
            ? record.Operation.StartRevision
            : record
                .CompletedOperations.FirstOrDefault(operation =>
                    operation.StartRevision < revision && revision < operation.EndRevision
                )
                ?.StartRevision
                ?? revision;

    public static bool IsValidName(string name) =>
        name.Length is > 0 and <= MaxNameLength
        && char.IsAsciiLetterOrDigit(name[0])
        && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');

    internal Tenant With(Action<TenantRecord> change)
    {
        var changed = record.Clone();
        change(changed);
        return new(changed);
    }
}
