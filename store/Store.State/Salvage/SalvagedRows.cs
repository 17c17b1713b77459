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

    /// <summary>Opens the state that a database had at its applied index.</summary>
    public StateMachine Load(SalvagedDatabase database)
    {
        foreach (var (key, value) in database.RowsUpTo(database.Metadata.Revision))
            Put(Table.Revisions, key, value);
        if (database.IsRepaired)
        {
            LoadRepairedMetaRows(database);
            return Open(WithoutHistory(database.Metadata));
        }
        foreach (var (key, value) in database.MetaRows())
            Put(Table.Meta, key, value);
        return Open(database.Metadata);
    }

    /// <summary>Opens the state to which the first entry of the log was applied.</summary>
    public StateMachine LoadEmpty() => Open(StateMetadata.New);

    /// <summary>Appends rows that are newer than the state and whose log entries are lost.</summary>
    /// <param name="rows">At least one row, in ascending order.</param>
    public StateMachine Append(IEnumerable<EngineRow> rows)
    {
        var last = Revision.None;
        foreach (var (key, value) in rows)
        {
            Put(Table.Revisions, key, value);
            last = Row.ReadKey(key).Main;
        }
        var stateMetadata = StateMetadata.Decode(engine.Get(Table.Meta, MetaKeys.Applied)!);
        return Open(WithoutHistory(stateMetadata with { Revision = last.Value, Space = default }));
    }

    void LoadRepairedMetaRows(SalvagedDatabase database)
    {
        List<TenantRecord> tenants = [];
        foreach (var (key, value) in database.MetaRows())
        {
            if (key.AsSpan().StartsWith(MetaKeys.Tenants))
                tenants.Add(TenantRecord.Parser.ParseFrom(value));
            else if (!IsHarmfulIfStale(key, value))
                Put(Table.Meta, key, value);
        }
        Write();
        KeepAuthentication();
        Write();
        Reinstate(tenants);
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
    /// Returns whether an outdated version of a metadata row could reject writes that were originally acknowledged, or
    /// resume a command that completed long ago. An alarm row with a non-empty value concerns only one member's state
    /// and does not block writes.
    /// </summary>
    static bool IsHarmfulIfStale(ReadOnlySpan<byte> key, byte[] value) =>
        key.StartsWith(MetaKeys.Disks)
        || key.StartsWith(MetaKeys.Usages)
        || key.SequenceEqual(MetaKeys.SlicedCommand)
        || key.StartsWith(MetaKeys.SliceTickets)
        || (key.StartsWith(MetaKeys.Alarms) && value.Length == 0);

    /// <summary>Marks all history as compacted, so that no command reads history that may be incomplete.</summary>
    static StateMetadata WithoutHistory(StateMetadata stateMetadata) =>
        stateMetadata with
        {
            Compacted = stateMetadata.Revision,
        };

    StateMachine Open(StateMetadata stateMetadata)
    {
        Put(Table.Meta, MetaKeys.Applied, stateMetadata.Encode());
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
