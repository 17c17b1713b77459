using System.Buffers;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Store.Node.Clocks;
using Store.Node.Loop;
using Store.Rpc.FlowControl;

namespace Store.Rpc.SlowLog;

/// <summary>
/// Tracks the client, the method, and the step timings of one in-flight unary call. Times are
/// <see cref="System.Diagnostics.Stopwatch"/> timestamps, and zero means that the event has not occurred yet. Instances
/// are reused after the call completes.
/// </summary>
/// <param name="group">
/// The pool group that owns this instance, or <c>null</c> if the request does not appear in the list of in-flight
/// requests.
/// </param>
public sealed class RunningRequest(RunningRequests.Group? group, int slot) : IProposalTimings
{
    /// <summary>The number of leading message bytes that are kept for extracting the key.</summary>
    const int MessagePrefixBytes = 96;

    /// <summary>
    /// The maximum number of recorded steps. Few requests reach this limit. Additional steps overwrite the last step.
    /// </summary>
    const int MaxSteps = 12;

    MessagePrefix prefix;
    int prefixLength;
    StepBuffer steps;
    int stepCount;
    long started;
    KeyFinder? findKey;

    public string Path { get; private set; } = "";

    public Client Client { get; private set; } = Client.Anonymous;

    /// <summary>The size of the request message in bytes, or zero until its length prefix has been received.</summary>
    public long MessageBytes { get; set; }

    /// <summary>The size of the response in bytes, or zero until a response is available.</summary>
    public long ResponseBytes { get; set; }

    /// <summary>The timestamp at which the call started, or zero if this instance is not in use.</summary>
    public long Started => Volatile.Read(ref started);

    /// <summary>
    /// The current step as recorded by the call itself. For <see cref="RequestSteps.WaitingForLeader"/>, a more
    /// specific step can be derived from the Raft log timings.
    /// </summary>
    public string Step => Steps is [.., var last] ? last.Name : "";

    public ReadOnlySpan<StepStart> Steps => ((ReadOnlySpan<StepStart>)steps)[..Volatile.Read(ref stepCount)];

    /// <summary>
    /// The Raft log write that contains the call's command. It is <c>null</c> until the command is appended to this
    /// member's log. The replica loop sets this property, <see cref="Applying"/>, and <see cref="Applied"/>.
    /// </summary>
    public LogWrite? Write { get; set; }

    /// <summary>The timestamp at which the committed command started to be applied.</summary>
    public long Applying { get; set; }

    public long Applied { get; set; }

    /// <summary>The most recent interval without a leader. It is set when the request completes.</summary>
    public TimeInterval Leaderless { get; set; } = TimeInterval.None;

    /// <summary>
    /// The longest pause of the process during the request. It is set when a slow request completes.
    /// </summary>
    public TimeInterval Pause { get; set; } = TimeInterval.None;

    public void Begin(string path, Client client, long now, KeyFinder? findKey = null)
    {
        Path = path;
        Client = client;
        this.findKey = findKey;
        Write = null;
        Applying = 0;
        Applied = 0;
        Pause = TimeInterval.None;
        MessageBytes = 0;
        ResponseBytes = 0;
        prefixLength = 0;
        stepCount = 0;
        Enter(RequestSteps.Receiving, now);
        Volatile.Write(ref started, now);
    }

    /// <summary>Records the start of a new step.</summary>
    public void Enter(string step) => Enter(step, Stopwatch.GetTimestamp());

    public void Enter(string step, long now)
    {
        var slot = Math.Min(stepCount, MaxSteps - 1);
        steps[slot] = new(step, now);
        Volatile.Write(ref stepCount, slot + 1);
    }

    /// <summary>
    /// Records the time that the call waits for flow control because its client has exceeded its share.
    /// </summary>
    public async ValueTask<T> RecordWaitAsync<T>(ValueTask<T> wait)
    {
        if (wait.IsCompletedSuccessfully)
            return wait.Result;
        var before = Step;
        Enter(RequestSteps.FlowControlWait);
        var result = await wait;
        Enter(before);
        return result;
    }

    /// <summary>Returns this instance to the pool. The caller must not use it afterward.</summary>
    public void End()
    {
        Volatile.Write(ref started, 0);
        group?.Return(slot);
    }

    /// <summary>Records that the request message has been received completely.</summary>
    public void RecordMessage(in ReadOnlySequence<byte> message)
    {
        Enter(RequestSteps.Working);
        MessageBytes = message.Length;
        prefixLength = (int)Math.Min(message.Length, MessagePrefixBytes);
        message.Slice(0, prefixLength).CopyTo(prefix);
    }

    /// <summary>The first key in the request as printable text, or an empty string if the request has no key.</summary>
    public string Key => findKey?.Invoke(((ReadOnlySpan<byte>)prefix)[..prefixLength]) ?? "";

    [InlineArray(MessagePrefixBytes)]
    struct MessagePrefix
    {
        byte first;
    }

    [InlineArray(MaxSteps)]
    struct StepBuffer
    {
        StepStart first;
    }
}

/// <summary>The name and start time of a recorded step.</summary>
/// <param name="Timestamp">The timestamp at which the step started.</param>
public readonly record struct StepStart(string Name, long Timestamp);

/// <summary>
/// Extracts the first key from the leading bytes of an encoded request and returns it as printable text.
/// </summary>
public delegate string KeyFinder(ReadOnlySpan<byte> prefix);
