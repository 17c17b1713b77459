using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Commands;
using Xunit;

namespace Store.State.Tests;

/// <summary>Compares the handwritten put parser with the protobuf library.</summary>
public sealed class PutCommandTests
{
    [Fact]
    public void The_put_parser_matches_protobuf_on_valid_commands()
    {
        var random = new Random(2);
        for (var i = 0; i < 1_000; i++)
        {
            var command = RandomCommand(random);
            Assert.Equal(command, PutCommand.TryRead(command.ToByteArray()));
            Entry entry = new(default, default, EntryKind.Normal, command.ToByteArray());
            Assert.Equal(command.RequestId, PutCommand.RequestIdOf(entry));
        }
    }

    [Fact]
    public void The_put_parser_matches_protobuf_on_corrupted_requests_or_falls_back_to_it()
    {
        var random = new Random(3);
        for (var i = 0; i < 5_000; i++)
        {
            var bytes = RandomCommand(random).Put.ToByteArray();
            if (bytes.Length == 0)
                continue;
            if (random.Next(2) == 0)
                bytes = bytes[..random.Next(bytes.Length)];
            else
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            if (PutCommand.TryReadRequest(bytes) is { } put)
                Assert.Equal(PutRequest.Parser.ParseFrom(bytes), put);
        }
    }

    [Fact]
    public void A_command_that_is_not_a_plain_put_falls_back_to_protobuf()
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k") };
        var withUser = new Command { Username = "alice", Put = put };
        var deletion = new Command
        {
            RequestId = 1,
            DeleteRange = new() { Key = put.Key },
        };

        Assert.Null(PutCommand.TryRead(withUser.ToByteArray()));
        Assert.Null(PutCommand.TryRead(deletion.ToByteArray()));
        Assert.Null(PutCommand.TryRead(ReadOnlyMemory<byte>.Empty));
    }

    static Command RandomCommand(Random random) =>
        new()
        {
            RequestId = (ulong)random.NextInt64(long.MinValue, long.MaxValue),
            QuotaBytes = random.Next(3) == 0 ? 0 : random.NextInt64(long.MaxValue),
            Put = new()
            {
                Key = ByteString.CopyFrom(RandomBytes(random, 40)),
                Value = ByteString.CopyFrom(RandomBytes(random, 400)),
                Lease = random.Next(2) == 0 ? 0 : random.NextInt64(long.MinValue, long.MaxValue),
                PrevKv = random.Next(2) == 0,
                IgnoreValue = random.Next(2) == 0,
                IgnoreLease = random.Next(2) == 0,
            },
        };

    static byte[] RandomBytes(Random random, int maxLength)
    {
        var bytes = new byte[random.Next(maxLength)];
        random.NextBytes(bytes);
        return bytes;
    }
}
