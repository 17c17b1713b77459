namespace Store.Fuzz;

/// <summary>Groups related parsers that share a corpus. The first byte of an input selects the parser.</summary>
sealed record FuzzTarget(string Name, params Parser[] Parsers)
{
    /// <summary>
    /// All fuzz targets. Add new parsers at the end of a target's list, because the findings in the repository refer to
    /// parsers by index.
    /// </summary>
    public static IReadOnlyList<FuzzTarget> All { get; } =
    [
        new("client-json", new GatewayJson(), new SignedTokens()),
        new("commands", new Commands()),
        new("kubernetes", new KubernetesValues()),
        new("etcd-snapshot", new SnapshotPages(), new SnapshotRows()),
        new("peer", new PeerMessages(), new SnapshotChunks()),
        new("data-directory", new WalSegments(), new SmallFiles(), new SavedIndexFile()),
        new("backup", new BackupCatalogs(), new BackupParts(), new BackupIndexes()),
        new("configuration", new ConfigFiles(), new Flags(), new TimeExpressions()),
        new("services", new ServiceCalls()),
        new("ports", new PortTraffic(isPeer: false), new PortTraffic(isPeer: true), new PeerChannels()),
    ];

    public static FuzzTarget Named(string name) => All.Single(target => target.Name == name);

    public IEnumerable<byte[]> Seeds() =>
        Parsers.SelectMany((parser, index) => parser.Seeds().Select(seed => (byte[])[(byte)index, .. seed]));

    /// <summary>Runs one input and returns the finding, or <c>null</c> if the input was handled correctly.</summary>
    public Finding? Run(ReadOnlySpan<byte> input)
    {
        if (input.IsEmpty || input[0] >= Parsers.Length)
            return null;
        var parser = Parsers[input[0]];
        var limit = parser.MaxAllocatedBytes(input.Length);
        try
        {
            // The first run of a code path also allocates static tables, so report a finding only if a second run
            // exceeds the limit too.
            return
                MeasureAllocation(parser, input[1..]) > limit
                && MeasureAllocation(parser, input[1..]) is var bytes
                && bytes > limit
                ? new($"{parser.GetType().Name}-allocation", $"{input.Length} bytes of input allocated {bytes} bytes")
                : null;
        }
        catch (Exception exception)
        {
            return Finding.Of(exception);
        }
    }

    static long MeasureAllocation(Parser parser, ReadOnlySpan<byte> input)
    {
        var before = GC.GetTotalAllocatedBytes();
        parser.Run(input.ToArray());
        return GC.GetTotalAllocatedBytes() - before;
    }
}
