using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;

namespace EndToEnd.Tests;

/// <summary>
/// One concrete request in a sequence. A step does not depend on earlier responses, so a sequence can be replayed and
/// shrunk.
/// </summary>
abstract record Step
{
    /// <summary>A user that never exists. Its requests carry a token that was never issued.</summary>
    public const string UnknownUser = "stranger";

    Step() { }

    /// <summary>
    /// The user whose latest auth token is sent with the request. No token is sent if this property is <c>null</c> or
    /// the user has not authenticated.
    /// </summary>
    public string? As { get; init; }

    public sealed override string ToString() => $"{Description}{(As is null ? "" : $" as {As}")}";

    protected abstract string Description { get; }

    /// <param name="Json">Whether to send the request through the JSON gateway.</param>
    public sealed record Unary(IMessage Request, bool Json = false) : Step
    {
        protected override string Description =>
            $"{Request.Descriptor.Name} {Normalizer.Text(Request)}{(Json ? " as JSON" : "")}";
    }

    /// <summary>Sends one request on a new keep-alive stream and reads one response.</summary>
    public sealed record KeepAlive(long Lease) : Step
    {
        protected override string Description => $"KeepAlive {Lease}";
    }

    /// <summary>Reads the first line of a stream through the JSON gateway.</summary>
    /// <param name="Request">A LeaseKeepAliveRequest or WatchRequest.</param>
    public sealed record FirstLine(IMessage Request) : Step
    {
        protected override string Description =>
            $"{Request.Descriptor.Name} {Normalizer.Text(Request)} as JSON, one line";
    }

    /// <summary>
    /// Merges the chunks of a RangeStream into one response, which must equal the Range response. etcd added
    /// RangeStream in 3.7.
    /// </summary>
    public sealed record Streamed(RangeRequest Request) : Step
    {
        protected override string Description => $"RangeStream {Normalizer.Text(Request)}";
    }

    /// <summary>
    /// Changes the membership. IDs differ between clusters, so the target member is identified by its peer URL.
    /// </summary>
    /// <param name="Address">The peer URL, or an empty string for the member that receives the request.</param>
    public sealed record Membership(IMessage Request, string Address) : Step
    {
        protected override string Description =>
            $"{Request.Descriptor.Name} {Normalizer.Text(Request)} for"
            + $" {(Address.Length > 0 ? Address : "the local member")}";
    }

    /// <summary>
    /// Joins the queue of a lock or an election. Earlier waiters are evicted one by one, so that the call completes.
    /// </summary>
    /// <param name="Request">A LockRequest or CampaignRequest.</param>
    public sealed record Acquire(IMessage Request) : Step
    {
        protected override string Description => $"{Request.Descriptor.Name} {Normalizer.Text(Request)}";
    }

    /// <summary>
    /// Observes an election that has a leader. The observer receives the current value and then the new value that the
    /// leader proclaims.
    /// </summary>
    public sealed record Observe(ByteString Name, LeaderKey Leader, ByteString Value) : Step
    {
        protected override string Description =>
            $"Observe {Name.ToStringUtf8()} while {Normalizer.Text(Leader)} proclaims {Value.ToStringUtf8()}";
    }

    /// <summary>
    /// Compacts at the given revision, waits for the compaction to finish, and takes a snapshot. The content and
    /// structure of the snapshot are then compared.
    /// </summary>
    public sealed record Snapshot(long Revision) : Step
    {
        protected override string Description => $"Snapshot at {Revision}";
    }

    public sealed record WatchCreate(int Stream, WatchCreateRequest Request) : Step
    {
        protected override string Description => $"WatchCreate on stream {Stream} {Normalizer.Text(Request)}";
    }

    /// <param name="Known">Whether the ID belongs to an active watch, in which case a response is expected.</param>
    public sealed record WatchCancel(int Stream, long WatchId, bool Known) : Step
    {
        protected override string Description =>
            $"WatchCancel of {WatchId} on stream {Stream}{(Known ? "" : " (unknown)")}";
    }

    /// <summary>Closes all watch streams. The next watch opens a new stream.</summary>
    public sealed record WatchReset : Step
    {
        protected override string Description => "WatchReset";
    }

    /// <summary>
    /// Sends progress requests until the server responds, because etcd drops progress requests while a watcher is
    /// lagging.
    /// </summary>
    public sealed record WatchProgress(int Stream) : Step
    {
        protected override string Description => $"WatchProgress on stream {Stream}";
    }
}

/// <param name="Summary">The text to compare, or <c>null</c> to compare the response itself.</param>
/// <param name="Response">The response that updates the generator's model, or <c>null</c> for an error.</param>
sealed record Reply(string? Summary, IMessage? Response = null)
{
    public string Text => Summary ?? Normalizer.Text(Response!);

    /// <summary>
    /// Compares two replies. To save time, the replies are formatted as text only if necessary, because most responses
    /// are equal and some are large.
    /// </summary>
    public bool SameAs(Reply other) =>
        Summary is null && other.Summary is null
            ? Response!.Equals(other.Response)
            : string.Equals(Text, other.Text, StringComparison.Ordinal);
}
