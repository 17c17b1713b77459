using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Testing.Load;

/// <summary>The requests of kube-apiserver. <c>ApiServerRequestsTests</c> compares them with a real one's.</summary>
public static class ApiServerRequests
{
    public const int PageSize = 10_000;

    public static TxnRequest Create(ByteString key, ByteString value, long lease = 0) =>
        new() { Compare = { HasRevision(key, 0) }, Success = { Put(key, value, lease) } };

    public static TxnRequest Update(ByteString key, ByteString value, long modRevision) =>
        new()
        {
            Compare = { HasRevision(key, modRevision) },
            Success = { Put(key, value, lease: 0) },
            Failure = { Get(key) },
        };

    public static TxnRequest Delete(ByteString key, long modRevision) =>
        new()
        {
            Compare = { HasRevision(key, modRevision) },
            Success = { new RequestOp { RequestDeleteRange = new() { Key = key } } },
            Failure = { Get(key) },
        };

    /// <summary>Returns the request for the first page of the list that fills a watch cache.</summary>
    /// <param name="prefix">The key prefix of a resource type, which ends with a slash.</param>
    public static RangeRequest List(string prefix) =>
        new()
        {
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = EndOf(prefix),
            Limit = PageSize,
        };

    /// <summary>Returns the read with which a consistent list learns the revision to wait for.</summary>
    public static RangeRequest CurrentRevision(string prefix) =>
        new() { Key = ByteString.CopyFromUtf8(prefix.TrimEnd('/')), Limit = 1 };

    public static WatchRequest Watch(string prefix, long startRevision) =>
        new()
        {
            CreateRequest = new()
            {
                Key = ByteString.CopyFromUtf8(prefix),
                RangeEnd = EndOf(prefix),
                StartRevision = startRevision,
                PrevKv = true,
                ProgressNotify = true,
            },
        };

    public static WatchRequest Progress() => new() { ProgressRequest = new() };

    static ByteString EndOf(string prefix) => ByteString.CopyFromUtf8($"{prefix[..^1]}0");

    static Compare HasRevision(ByteString key, long modRevision) =>
        new()
        {
            Key = key,
            Target = Compare.Types.CompareTarget.Mod,
            ModRevision = modRevision,
        };

    static RequestOp Put(ByteString key, ByteString value, long lease) =>
        new()
        {
            RequestPut = new()
            {
                Key = key,
                Value = value,
                Lease = lease,
            },
        };

    static RequestOp Get(ByteString key) => new() { RequestRange = new() { Key = key } };
}
