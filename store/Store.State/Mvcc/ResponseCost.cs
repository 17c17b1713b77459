namespace Store.State.Mvcc;

/// <summary>Estimates the memory of the rows in a response, within a factor of two.</summary>
static class ResponseCost
{
    /// <summary>The object overhead of one row, in bytes.</summary>
    public const long Row = 200;

    /// <summary>The cost, in bytes, of a row that has been located but not read.</summary>
    public const long Found = 64;

    /// <summary>
    /// Returns the memory cost of one row. Each row is stored twice: in the response message and in the connection's
    /// buffer.
    /// </summary>
    public static long ForRow(int keyValueBytes) => Row + 2L * keyValueBytes;
}
