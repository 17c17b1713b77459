using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Tests;

public sealed class MessageValidatorTests
{
    static readonly NodeId From = new(1),
        To = new(2);
    static readonly LogIndex HugeIndex = new(1UL << 60);

    public static TheoryData<Message> InvalidMessages =>
        [
            new Message.RequestVote(default, To, new(3), new(5), new(2), false),
            new Message.RequestVote(From, To, new(3), new(5), new(3), false),
            new Message.Heartbeat(From, To, new(3), HugeIndex, 0),
            new Message.Heartbeat(From, To, default, default, 0),
            new Message.AppendAccepted(From, To, new(3), HugeIndex),
            Append(new(ulong.MaxValue), Normal(0, 3)),
            Append(new(5), Normal(6, 3), Normal(7, 2)),
            Append(new(5), Normal(6, 4)),
            Append(new(5), Normal(7, 3)),
            Append(new(5), new Entry(new(3), new(6), EntryKind.ConfigChange, new byte[] { 1 })),
            Append(new(5), new Entry(new(3), new(6), (EntryKind)9, default)),
            new Message.InstallSnapshot(From, To, new(3), new(new(5), new(3), MembershipConfig.Empty)),
            new Message.InstallSnapshot(From, To, new(3), new(new(5), new(4), MembershipConfig.Of(From))),
        ];

    [Theory]
    [MemberData(nameof(InvalidMessages), DisableDiscoveryEnumeration = true)]
    public void An_invalid_message_is_rejected_based_on_its_content_alone(Message message) =>
        Assert.NotNull(MessageValidator.Validate(message));

    [Fact]
    public void Valid_messages_pass_validation()
    {
        Assert.Null(MessageValidator.Validate(Append(new(5), Normal(6, 2), Normal(7, 3))));
        Assert.Null(MessageValidator.Validate(new Message.PreVote(From, To, new(1), default, default)));
        Assert.Null(MessageValidator.Validate(new Message.AppendRejected(From, To, new(3), new(9), new(9), new(2))));
        Assert.Null(MessageValidator.Validate(new Message.ReadIndexRequest(From, To, default, ulong.MaxValue)));
    }

    static Entry Normal(ulong index, ulong term) => new(new(term), new(index), EntryKind.Normal, default);

    static Message.AppendEntries Append(LogIndex previous, params Entry[] entries) =>
        new(From, To, new(3), previous, new(2), new(5), entries);
}
