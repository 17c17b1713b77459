namespace Store.Fuzz;

/// <summary>
/// Packs a list of records into one input. Records are delimited by separators, because length prefixes would become
/// invalid when a mutation inserts or deletes bytes.
/// </summary>
static class Records
{
    public static ReadOnlySpan<byte> Separator => [0xF5, (byte)'|', 0xF5];

    public static byte[] Join(params IEnumerable<byte[]> records) =>
        [.. records.SelectMany((record, index) => index == 0 ? record : [.. Separator, .. record])];

    /// <summary>Splits an input into records. The result contains at least one record.</summary>
    public static List<byte[]> Split(byte[] input)
    {
        List<byte[]> records = [];
        foreach (var range in input.AsSpan().Split(Separator))
            records.Add(input[range]);
        return records;
    }
}
