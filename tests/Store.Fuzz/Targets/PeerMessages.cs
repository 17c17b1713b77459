using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Node.Peers;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the peer message decoder. Each record is a frame type and payload, to which a valid checksum is added. The
/// raw input is also parsed as a stream of frames.
/// </summary>
sealed class PeerMessages : Parser
{
    readonly PeerMessageValidator validator = new(TimeProvider.System, NullLogger.Instance);

    public override IEnumerable<byte[]> Seeds()
    {
        var (from, to, term) = (new NodeId(1), new NodeId(2), new Term(3));
        var command = SampleState.Commands[1].ToByteArray();
        var change = new ConfigChange(ConfigChangeKind.AddVoter, new(3), command).Encode();
        Entry[] entries =
        [
            new(term, new(6), EntryKind.Normal, command),
            new(term, new(7), EntryKind.ConfigChange, change),
        ];
        Message[] messages =
        [
            new Message.AppendEntries(from, to, term, new(5), term, new(5), entries),
            new Message.Propose(from, to, term, [new(EntryKind.Normal, command)]),
        ];
        foreach (var message in messages)
        {
            var frames = new FrameBuffer();
            MessageCodec.Write(frames, message);
            yield return frames.Written.ToArray();
            yield return frames.Written[FrameBuffer.HeaderBytes..].ToArray();
        }
        // The remaining message types consist of only a few numbers.
        foreach (var type in Enum.GetValues<FrameType>())
            yield return [(byte)type, 3, .. new byte[47]];
    }

    public override void Run(byte[] input)
    {
        Read(input);
        var frames = new FrameBuffer();
        foreach (var record in Records.Split(input).Where(record => record.Length > 0))
        {
            frames.BeginFrame((FrameType)record[0]);
            frames.Write(record.AsSpan(1));
            frames.EndFrame();
        }
        Read(frames.WrittenMemory);
    }

    void Read(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var input = PipeReader.Create(new ReadOnlySequence<byte>(bytes));
            PeerFrames.ReadAsync(input, Handle, onDrained: null, CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (InvalidDataException)
        {
            // A member would close the connection after this error, which is a valid outcome.
        }
    }

    void Handle(FrameType type, ReadOnlyMemory<byte> payload)
    {
        if (validator.Read(type, payload, from: new(1), self: new(2)) is { } message)
            MessageCodec.Write(new(), message);
    }
}
