using System.Buffers;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Store.Node.Clocks;
using Store.Node.Replication;
using Store.Rpc.FlowControl;

namespace Store.Rpc.SlowLog;

/// <summary>
/// One unary call while it is under way: who wants what, and when it passed each stage. Timestamps are of <see
/// cref="System.Diagnostics.Stopwatch"/>; zero is "not yet". Used again for other calls once it has ended.
/// </summary>
/// <param name="home">Null for one that is not listed.</param>
public sealed class RunningRequest(RunningRequests.Group? home, int place) : IProposalTimings
{
    /// <summary>As much of the message as tells its key.</summary>
    const int BeginningBytes = 96;

    /// <summary>Hardly any has so many steps. Of more the last ones are one.</summary>
    const int StepsMax = 12;

    Beginning beginning;
    int beginningLength;
    BegunSteps begun;
    int begunCount;
    long started;
    KeyFinder? findKey;

    public string Path { get; private set; } = "";

    public Client Client { get; private set; } = Client.Anonymous;

    /// <summary>Zero until the first bytes tell it.</summary>
    public long MessageBytes { get; set; }

    /// <summary>Zero until there is an answer.</summary>
    public long ResponseBytes { get; set; }

    /// <summary>Zero before and after the call.</summary>
    public long Started => Volatile.Read(ref started);

    /// <summary>What it does or waits for, as far as its own thread knows: behind <see cref="RequestSteps.Leader"/> the
    /// log knows more.</summary>
    public string Step => Begun is [.., var last] ? last.Name : "";

    public ReadOnlySpan<BegunStep> Begun => ((ReadOnlySpan<BegunStep>)begun)[..Volatile.Read(ref begunCount)];

    /// <summary>Of its command, once it is in this member's log. Set by the loop, like the two below.</summary>
    public LogWrite? Write { get; set; }

    /// <summary>A majority has the command, and its turn has come.</summary>
    public long Applying { get; set; }

    public long Applied { get; set; }

    /// <summary>Set once the request has ended.</summary>
    public TimeInterval Leaderless { get; set; } = TimeInterval.None;

    /// <summary>When this member had no processor. Set once the request has ended, if it was slow.</summary>
    public TimeInterval Standstill { get; set; } = TimeInterval.None;

    public void Begin(string path, Client client, long now, KeyFinder? findKey = null)
    {
        (Path, Client, this.findKey) = (path, client, findKey);
        (Write, Applying, Applied, Standstill) = (null, 0, 0, TimeInterval.None);
        (MessageBytes, ResponseBytes, beginningLength) = (0, 0, 0);
        begunCount = 0;
        Enter(RequestSteps.Receiving, now);
        Volatile.Write(ref started, now);
    }

    /// <summary>Another step begins.</summary>
    public void Enter(string step) => Enter(step, Stopwatch.GetTimestamp());

    public void Enter(string step, long now)
    {
        var place = Math.Min(begunCount, StepsMax - 1);
        begun[place] = new(step, now);
        Volatile.Write(ref begunCount, place + 1);
    }

    /// <summary>Its client has more than its share: it waits until others of its requests are done.</summary>
    public async ValueTask<T> RecordWaitAsync<T>(ValueTask<T> turn)
    {
        if (turn.IsCompletedSuccessfully)
            return turn.Result;
        var before = Step;
        Enter(RequestSteps.Turn);
        var taken = await turn;
        Enter(before);
        return taken;
    }

    /// <summary>Nothing of it may be used behind this.</summary>
    public void End()
    {
        Volatile.Write(ref started, 0);
        home?.GiveBack(place);
    }

    /// <summary>All of the message is there.</summary>
    public void Take(in ReadOnlySequence<byte> message)
    {
        Enter(RequestSteps.Working);
        MessageBytes = message.Length;
        beginningLength = (int)Math.Min(message.Length, BeginningBytes);
        message.Slice(0, beginningLength).CopyTo(beginning);
    }

    /// <summary>The first key that the request names, as text; empty where it names none.</summary>
    public string Key => findKey?.Invoke(((ReadOnlySpan<byte>)beginning)[..beginningLength]) ?? "";

    [InlineArray(BeginningBytes)]
    struct Beginning
    {
        byte first;
    }

    [InlineArray(StepsMax)]
    struct BegunSteps
    {
        BegunStep first;
    }
}

/// <param name="At">A timestamp.</param>
public readonly record struct BegunStep(string Name, long At);

/// <summary>Returns the first key in the first bytes of an encoded request, as printable text.</summary>
public delegate string KeyFinder(ReadOnlySpan<byte> beginning);
