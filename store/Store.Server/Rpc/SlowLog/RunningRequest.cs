using System.Buffers;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Store.State;

namespace Store.Server;

/// <summary>
/// One unary call while it is under way: who wants what, and when it passed each stage. Timestamps are of <see
/// cref="System.Diagnostics.Stopwatch"/>; zero is "not yet". Used again for other calls once it has ended.
/// </summary>
/// <param name="home">Null for one that is not listed.</param>
sealed class RunningRequest(RunningRequests.Group? home, int place) : IProposalTimings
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
    long heldBytes;

    public string Path { get; private set; } = "";

    public Client Client { get; private set; } = Client.Anonymous;

    /// <summary>The account of the request's connection; null if it has none.</summary>
    public ConnectionMemory? Memory { get; set; }

    /// <summary>Charges the bytes to the client until the request ends. False if it holds its share already.</summary>
    public bool TryHold(long bytes, MemoryUse use = MemoryUse.Request)
    {
        if (Memory?.TryAdd(bytes, use) == false)
            return false;
        heldBytes += bytes;
        return true;
    }

    /// <summary>The same for memory that is allocated already.</summary>
    public void Hold(long bytes)
    {
        Memory?.Add(bytes);
        heldBytes += bytes;
    }

    public void ReleaseMemory()
    {
        Memory?.Add(-heldBytes);
        (Memory, heldBytes) = (null, 0);
    }

    /// <summary>Zero until the first bytes tell it.</summary>
    public long MessageBytes { get; set; }

    /// <summary>Zero until there is an answer.</summary>
    public long AnswerBytes { get; set; }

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

    public void Begin(string path, Client client, long now)
    {
        (Path, Client) = (path, client);
        (Write, Applying, Applied, Standstill) = (null, 0, 0, TimeInterval.None);
        (MessageBytes, AnswerBytes, beginningLength) = (0, 0, 0);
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
    public async ValueTask<T> TakeTurnAsync<T>(ValueTask<T> turn)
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
    public string Key => RequestKey.Of(Path, ((ReadOnlySpan<byte>)beginning)[..beginningLength]);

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
readonly record struct BegunStep(string Name, long At);

/// <summary>Finds the key in the first bytes of an encoded request of etcdserverpb.KV.</summary>
static class RequestKey
{
    const int LengthDelimited = 2;

    /// <summary>Cut where the bytes end, with "..." behind it.</summary>
    public static string Of(string path, ReadOnlySpan<byte> message) =>
        path switch
        {
            "/etcdserverpb.KV/Range" or "/etcdserverpb.KV/Put" or "/etcdserverpb.KV/DeleteRange" => Text(
                Field(message, 1)
            ),
            "/etcdserverpb.KV/Txn" => OfTxn(message),
            _ => "",
        };

    /// <summary>Of the first comparison, or else of the first operation.</summary>
    static string OfTxn(ReadOnlySpan<byte> txn)
    {
        const int Compare = 1,
            Success = 2,
            Failure = 3,
            ComparedKey = 3,
            NestedTxn = 4;
        if (Field(txn, Compare).Bytes is { IsEmpty: false } compare)
            return Text(Field(compare.Span, ComparedKey));
        var operation = Field(txn, Success).Bytes;
        if (operation.IsEmpty)
            operation = Field(txn, Failure).Bytes;
        // Which operation it is tells the field that it stands in. The key is the first field of each.
        for (var kind = 1; kind < NestedTxn; kind++)
        {
            if (Field(operation.Span, kind).Bytes is { IsEmpty: false } request)
                return Text(Field(request.Span, 1));
        }
        return Field(operation.Span, NestedTxn).Bytes is { IsEmpty: false } nested ? OfTxn(nested.Span) : "";
    }

    static string Text((ReadOnlyMemory<byte> Bytes, bool IsWhole) key) =>
        key.Bytes.IsEmpty ? "" : Printable(key.Bytes.Span) + (key.IsWhole ? "" : "...");

    static string Printable(ReadOnlySpan<byte> key)
    {
        var text = new StringBuilder();
        foreach (var b in key)
            _ = b is >= (byte)' ' and <= (byte)'~' ? text.Append((char)b) : text.Append($"\\x{b:x2}");
        return text.ToString();
    }

    static (ReadOnlyMemory<byte> Bytes, bool IsWhole) Field(ReadOnlySpan<byte> message, int wanted)
    {
        while (Varint.TryRead(ref message, out var tag))
        {
            if (!Varint.TryRead(ref message, out var value))
                break;
            if ((tag & 7) != LengthDelimited)
                continue;
            var length = (int)Math.Min((ulong)message.Length, value);
            if ((int)(tag >> 3) == wanted)
                return (message[..length].ToArray(), (ulong)length == value);
            message = message[length..];
        }
        return (default, true);
    }
}
