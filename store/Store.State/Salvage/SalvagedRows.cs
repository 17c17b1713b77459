using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.StateMachines;

namespace Store.State.Salvage;

/// <summary>Copies salvaged rows into a working engine, so that a <see cref="StateMachine"/> can open them.</summary>
sealed class SalvagedRows(IKeyValueEngine engine)
{
    const long BatchBytes = 4 << 20;

    readonly EngineBatch batch = new();

    public StateMachine Load(LostRowScan scan)
    {
        var stateMetadata = scan.Checkpoint.Metadata;
        List<TenantRecord> tenants = [];
        foreach (var (key, value) in scan.Checkpoint.Meta())
        {
            if (scan.Metadata.HasFlag(LostMetadata.Authentication) && key.AsSpan().StartsWith(MetaKeys.Tenants))
                tenants.Add(TenantRecord.Parser.ParseFrom(value));
            // Skip the rows for alarms, disk space status and usage if they may be outdated. They could cause the
            // replay to reject writes that were originally acknowledged.
            else if (!scan.Metadata.HasFlag(LostMetadata.Other) || !RejectsWrites(key, value))
                Put(Table.Meta, key, value);
        }
        foreach (var (id, row) in scan.Checkpoint.Rows())
        {
            if (!scan.Resurrected.Contains(ByteString.CopyFrom(Row.Fields(row).Key)))
                Put(Table.Revisions, Row.EngineKey(id), row);
        }
        foreach (var (key, change) in scan.LostChanges)
            Put(Table.Revisions, Row.EngineKey(change.Id), LostValue.RowOf(key.Span, change));
        Write();
        KeepAuthentication();
        Write();
        if (scan.Metadata.HasFlag(LostMetadata.Authentication))
            Reinstate(tenants);
        // Mark the history as compacted up to the last gap, so that no command reads incomplete history.
        return Open(scan.Lost is [.., var last] ? CompactedTo(stateMetadata, last.Last) : stateMetadata);
    }

    /// <summary>Appends rows that are newer than the state and whose log entries are lost.</summary>
    /// <param name="rows">At least one row, in ascending order.</param>
    public StateMachine Append(IEnumerable<(RowId Id, byte[] Row)> rows)
    {
        var last = Revision.None;
        foreach (var (id, row) in rows)
        {
            Put(Table.Revisions, Row.EngineKey(id), row);
            last = id.Main;
        }
        var stateMetadata = StateMetadata.Decode(engine.Get(Table.Meta, MetaKeys.Applied)!);
        return Open(CompactedTo(stateMetadata with { Revision = last.Value, Space = default }, last));
    }

    /// <summary>
    /// Recreates the authentication status row if it is lost. Authentication stays enabled if the root user exists.
    /// </summary>
    void KeepAuthentication()
    {
        if (engine.Get(Table.Meta, MetaKeys.Auth) is not null)
            return;
        var users = engine.Scan(Table.Meta, MetaKeys.Users, MetaKeys.EndOf(MetaKeys.Roles));
        var hasRoot = engine.Get(Table.Meta, MetaKeys.User(AuthView.Root)) is not null;
        if (users.Any())
            Put(Table.Meta, MetaKeys.Auth, AuthTable.Encode(AuthView.Initial with { Enabled = hasRoot }));
    }

    /// <summary>Adds the surviving tenants, and repairs the roles and settings that they depend on.</summary>
    /// <param name="tenants">
    /// The tenants in ID order, so that each replaces any deleted predecessor that reappeared.
    /// </param>
    void Reinstate(List<TenantRecord> tenants)
    {
        var repairs = new AppliedBatch();
        var table = new AuthTable(repairs);
        table.Restore(engine);
        var auth = table.View;
        auth = auth with { Enabled = auth.Enabled || auth.Tenants.Catalog.Settings?.RoleTenants == true };
        foreach (var tenant in tenants.Select(record => new Tenant(record)))
            auth = TenantRepair.Reinstate(auth, tenant, [.. table.View.HoldersOf(tenant.Role)]);
        AuthRestore.Write(auth, repairs);
        engine.Write(repairs.Writes);
    }

    /// <summary>
    /// Returns whether a metadata row can cause writes to be rejected. An alarm row with a non-empty value concerns
    /// only one member's state and does not block writes.
    /// </summary>
    static bool RejectsWrites(ReadOnlySpan<byte> key, byte[] value) =>
        key.StartsWith(MetaKeys.Disks)
        || key.StartsWith(MetaKeys.Usages)
        || (key.StartsWith(MetaKeys.Alarms) && value.Length == 0);

    static StateMetadata CompactedTo(StateMetadata stateMetadata, Revision revision) =>
        stateMetadata with
        {
            Compacted = Math.Max(stateMetadata.Compacted, revision.Value),
        };

    StateMachine Open(StateMetadata stateMetadata)
    {
        Put(Table.Meta, MetaKeys.Applied, stateMetadata.Encode(StateFormat.First));
        Write();
        return StateMachine.Open(engine, new());
    }

    void Put(Table table, byte[] key, byte[] value)
    {
        batch.Put(table, key, value);
        if (batch.SizeBytes > BatchBytes)
            Write();
    }

    void Write()
    {
        engine.Write(batch);
        batch.Clear();
    }
}
