namespace Store.Fuzz;

/// <summary>Related parsers that share a corpus. The first byte of an input selects the parser.</summary>
sealed record FuzzTarget(string Name, params Parser[] Parsers)
{
    /// <summary>Append new parsers at the end of a target: committed findings refer to them by position.</summary>
    public static IReadOnlyList<FuzzTarget> All { get; } =
    [
        new("client-json", new GatewayJson(), new SignedTokens()),
        new("commands", new Commands()),
        new("kubernetes", new KubernetesValues()),
        new("etcd-snapshot", new SnapshotPages(), new SnapshotRows()),
        new("peer", new PeerMessages(), new SnapshotPieces()),
        new("data-directory", new WalSegments(), new SmallFiles(), new SavedIndexFile()),
        new("backup", new BackupCatalogs(), new BackupParts()),
        new("configuration", new ConfigFiles(), new Flags(), new TimeExpressions()),
        new("services", new ServiceCalls()),
        new("ports", new PortTraffic(isPeer: false), new PortTraffic(isPeer: true), new PeerChannels()),
    ];

    public static FuzzTarget Named(string name) => All.Single(target => target.Name == name);

    public IEnumerable<byte[]> Seeds() =>
        Parsers.SelectMany((parser, index) => parser.Seeds().Select(seed => (byte[])[(byte)index, .. seed]));

    /// <summary>Returns why the input is a finding, or null if it was handled correctly.</summary>
    public Finding? Run(ReadOnlySpan<byte> input)
    {
        if (input.IsEmpty || input[0] >= Parsers.Length)
            return null;
        var parser = Parsers[input[0]];
        var limit = parser.AllocatedBytesMax(input.Length);
        try
        {
            // The first use of a code path also allocates static tables, so only a repeated excess counts.
            return Allocated(parser, input[1..]) > limit && Allocated(parser, input[1..]) is var bytes && bytes > limit
                ? new($"{parser.GetType().Name}-allocation", $"{input.Length} bytes of input allocated {bytes} bytes")
                : null;
        }
        catch (Exception exception)
        {
            return Finding.Of(exception);
        }
    }

    static long Allocated(Parser parser, ReadOnlySpan<byte> input)
    {
        var before = GC.GetTotalAllocatedBytes();
        parser.Run(input.ToArray());
        return GC.GetTotalAllocatedBytes() - before;
    }
}
