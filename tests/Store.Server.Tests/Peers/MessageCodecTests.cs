using System.Buffers.Binary;
using System.IO.Pipelines;
using Store.Node.Peers;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Messages;
using Xunit;

namespace Store.Server.Tests;

public sealed class MessageCodecTests
{
    static readonly NodeId From = new(1),
        To = new(2);
    static readonly Term Term = new(7);

    public static TheoryData<Message> Messages =>
        [
            new Message.PreVote(From, To, Term, new(5), new(6)),
            new Message.PreVoteReply(From, To, Term, true),
            new Message.PreVoteReply(From, To, Term, false, new(new(6), new(5))),
            new Message.RequestVote(From, To, Term, new(5), new(6), true),
            new Message.VoteReply(From, To, Term, false),
            new Message.AppendAccepted(From, To, Term, new(9)),
            new Message.AppendRejected(From, To, Term, new(9), new(8), new(3)),
            new Message.Heartbeat(From, To, Term, new(4), ulong.MaxValue) { Replicated = new(3) },
            new Message.HeartbeatReply(From, To, Term, 12),
            new Message.TimeoutNow(From, To, Term),
            new Message.RecoveryRequest(From, To, Term, 13),
            new Message.ReadIndexRequest(From, To, Term, 11),
            new Message.ReadIndexReply(From, To, Term, 11, new(10)),
            new Message.TransferLeader(From, To, Term, new(3)),
            new Message.HashRequest(From, To, Term, new(10)),
            new Message.HashReply(From, To, Term, new(10), ulong.MaxValue - 1),
            new Message.StateRequest(From, To, Term, new(10)),
            new Message.ApplyReport(From, To, Term, new(11)),
            new Message.CorruptionReport(From, To, Term, From, CorruptionKind.Halted),
        ];

    [Theory]
    [MemberData(nameof(Messages))]
    public async Task A_message_survives_a_round_trip(Message message)
    {
        var frames = new FrameBuffer();
        MessageCodec.Write(frames, message);
        Assert.Equal(message, Assert.Single(await Decode(frames.Written.ToArray())));
    }

    [Fact]
    public async Task A_recovery_reply_preserves_its_voters()
    {
        var reply = new Message.RecoveryReply(From, To, Term, 13, new(new(6), new(5)), [From, To]);
        var frames = new FrameBuffer();
        MessageCodec.Write(frames, reply);
        var decoded = Assert.IsType<Message.RecoveryReply>(Assert.Single(await Decode(frames.Written.ToArray())));
        Assert.Equal([From, To], decoded.Voters);
        Assert.Equal(reply, decoded with { Voters = reply.Voters });
    }

    [Fact]
    public async Task Entries_preserve_their_terms_kinds_and_indexes()
    {
        Entry[] entries =
        [
            new(new(3), new(6), EntryKind.Normal, new byte[] { 1, 2 }),
            new(new(7), new(7), EntryKind.ConfigChange, default),
        ];
        var frames = new FrameBuffer();
        MessageCodec.Write(frames, new Message.AppendEntries(From, To, Term, new(5), new(3), new(4), entries));
        MessageCodec.Write(frames, new Message.Propose(From, To, default, [new(EntryKind.Normal, new byte[] { 9 })]));
        var decoded = await Decode(frames.Written.ToArray());
        var append = Assert.IsType<Message.AppendEntries>(decoded[0]);
        Assert.Equal(
            (new LogIndex(5), new Term(3), new LogIndex(4)),
            (append.PreviousIndex, append.PreviousTerm, append.Commit)
        );
        Assert.Equal(
            entries.Select(e => (e.Term, e.Index, e.Kind)),
            append.Entries.Select(e => (e.Term, e.Index, e.Kind))
        );
        Assert.Equal([1, 2], append.Entries[0].Data.ToArray());
        Assert.Equal([9], Assert.IsType<Message.Propose>(decoded[1]).Entries[0].Data.ToArray());
    }

    [Fact]
    public async Task A_flipped_bit_at_any_position_is_detected()
    {
        var frames = new FrameBuffer();
        MessageCodec.Write(frames, new Message.Heartbeat(From, To, Term, new(4), 5));
        for (var at = 4; at < frames.Count; at++)
        {
            var corrupted = frames.Written.ToArray();
            corrupted[at] ^= 1;
            await Assert.ThrowsAsync<InvalidDataException>(() => Decode(corrupted));
        }
    }

    /// <summary>
    /// A heartbeat is only a few bytes long, so the reader must immediately reject a heartbeat frame that claims to be
    /// 60 MiB.
    /// </summary>
    [Fact]
    public async Task A_frame_whose_length_exceeds_the_maximum_for_its_type_is_rejected()
    {
        var frames = new FrameBuffer();
        MessageCodec.Write(frames, new Message.Heartbeat(From, To, Term, new(4), 5));
        var announced = frames.Written.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(announced, 60 << 20);
        await Assert.ThrowsAsync<InvalidDataException>(() => Decode(announced));
    }

    [Fact]
    public void The_connection_with_the_oldest_partial_frame_is_closed_when_the_limit_is_exceeded()
    {
        var limiter = new PartialFrameLimiter(100);
        using var first = limiter.Register(new Pipe().Reader);
        using var second = limiter.Register(new Pipe().Reader);
        first.Update(50, isNewFrame: true);
        second.Update(50, isNewFrame: true);
        first.Update(40, isNewFrame: true);
        first.Update(60, isNewFrame: false);
        Assert.Throws<InvalidDataException>(() => second.Update(50, isNewFrame: false));
        first.Update(100, isNewFrame: false);
    }

    static async Task<List<Message>> Decode(byte[] bytes)
    {
        var messages = new List<Message>();
        await PeerFrames.ReadAsync(
            PipeReader.Create(new(bytes)),
            (type, payload) => messages.Add(MessageCodec.Read(type, payload, From, To)!),
            null,
            TestContext.Current.CancellationToken
        );
        return messages;
    }
}
