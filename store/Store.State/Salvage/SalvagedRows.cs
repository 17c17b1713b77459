using Google.Protobuf;

namespace Store.State;

/// <summary>Copies salvaged rows into a working engine, so that a <see cref="StateMachine"/> can open them.</summary>
sealed class SalvagedRows(IKeyValueEngine engine)
{
    const long BatchBytes = 4 << 20;

    readonly EngineBatch batch = new();

    public StateMachine Load(LostRowScan survey)
    {
        var numbers = survey.Checkpoint.Numbers;
        foreach (var (key, value) in survey.Checkpoint.Meta())
        {
            // Such a row may be outdated, and would then reject writes that were acknowledged.
            if (!survey.Metadata.HasFlag(LostMetadata.Other) || !RejectsWrites(key, value))
                Put(Table.Meta, key, value);
        }
        foreach (var (id, row) in survey.Checkpoint.Rows())
        {
            if (!survey.Resurrected.Contains(ByteString.CopyFrom(Row.Fields(row).Key)))
                Put(Table.Revisions, Row.EngineKey(id), row);
        }
        foreach (var (key, change) in survey.LostChanges)
            Put(Table.Revisions, Row.EngineKey(change.Id), LostValue.RowOf(key.Span, change));
        Write();
        KeepAuthentication();
        // No command may read history that has gaps.
        return Open(survey.Lost is [.., var last] ? CompactedTo(numbers, last.Last) : numbers);
    }

    /// <summary>Adds rows that are newer than the state, when the entries that produced them are lost.</summary>
    /// <param name="rows">Ascending, and not empty.</param>
    public StateMachine Append(IEnumerable<(RowId Id, byte[] Row)> rows)
    {
        var last = Revision.None;
        foreach (var (id, row) in rows)
        {
            Put(Table.Revisions, Row.EngineKey(id), row);
            last = id.Main;
        }
        var numbers = StateMetadata.Decode(engine.Get(Table.Meta, MetaKeys.Applied)!);
        return Open(CompactedTo(numbers with { Revision = last.Value, Space = default }, last));
    }

    /// <summary>Without the row that says whether authentication is enabled, it stays enabled if root exists.</summary>
    void KeepAuthentication()
    {
        if (engine.Get(Table.Meta, MetaKeys.Auth) is not null)
            return;
        var users = engine.Scan(Table.Meta, MetaKeys.Users, MetaKeys.EndOf(MetaKeys.Roles));
        var hasRoot = engine.Get(Table.Meta, MetaKeys.User(AuthView.Root)) is not null;
        if (users.Any())
            Put(Table.Meta, MetaKeys.Auth, AuthTable.Encode(AuthView.Initial with { Enabled = hasRoot }));
    }

    /// <summary>An alarm with a value concerns only the state of one member.</summary>
    static bool RejectsWrites(ReadOnlySpan<byte> key, byte[] value) =>
        key.StartsWith(MetaKeys.Disks) || (key.StartsWith(MetaKeys.Alarms) && value.Length == 0);

    static StateMetadata CompactedTo(StateMetadata numbers, Revision revision) =>
        numbers with
        {
            Compacted = Math.Max(numbers.Compacted, revision.Value),
        };

    StateMachine Open(StateMetadata numbers)
    {
        Put(Table.Meta, MetaKeys.Applied, numbers.Encode(StateFormat.First));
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
