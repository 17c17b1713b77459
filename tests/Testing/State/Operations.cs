using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;

namespace Testing.State;

/// <summary>Builds transactions with many operations.</summary>
public static class Operations
{
    /// <summary>The number of operations per nested transaction, which the default --max-txn-ops allows.</summary>
    const int Nested = 100;

    /// <summary>Returns keys that consist of the prefix and a number, padded to a length.</summary>
    public static IEnumerable<ByteString> Keys(string prefix, int count, int length = 0) =>
        Enumerable.Range(0, count).Select(number => Machine.Text($"{prefix}{number:d6}".PadRight(length, '.')));

    public static RequestOp Put(ByteString key) => new() { RequestPut = new() { Key = key } };

    public static RequestOp Touch(ByteString key) =>
        new()
        {
            RequestPut = new() { Key = key, IgnoreValue = true },
        };

    public static RequestOp Delete(ByteString key) => new() { RequestDeleteRange = new() { Key = key } };

    public static RequestOp DeletePrefix(string prefix) =>
        new()
        {
            RequestDeleteRange = new() { Key = Machine.Text(prefix), RangeEnd = EndOf(prefix) },
        };

    public static RangeRequest Prefix(string prefix) => new() { Key = Machine.Text(prefix), RangeEnd = EndOf(prefix) };

    public static RequestOp Read(RangeRequest range) => new() { RequestRange = range };

    /// <summary>
    /// Returns a comparison that every existing key with the prefix satisfies, so that all are visited.
    /// </summary>
    public static Compare Scan(string prefix, Compare.Types.CompareTarget target = default) =>
        new()
        {
            Key = Machine.Text(prefix),
            RangeEnd = EndOf(prefix),
            Target = target,
            Result = Compare.Types.CompareResult.Greater,
        };

    /// <summary>Returns a transaction that runs the operations, of which a member accepts about 2,000.</summary>
    public static TxnRequest Txn(IEnumerable<RequestOp> operations) =>
        new()
        {
            Success =
            {
                operations.Chunk(Nested).Select(part => new RequestOp { RequestTxn = new() { Success = { part } } }),
            },
        };

    static ByteString EndOf(string prefix) => KeySpan.OfPrefix(Machine.Text(prefix)).RangeEnd;
}
