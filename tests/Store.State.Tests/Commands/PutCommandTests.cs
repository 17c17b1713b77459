using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Commands;
using Store.State.Requests;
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
            Assert.True(PutCommand.TryRead(command.ToByteArray(), out var requestId, out var quotaBytes, out var put));
            Assert.Equal((command.RequestId, command.QuotaBytes), (requestId, quotaBytes));
            Entry entry = new(default, default, EntryKind.Normal, command.ToByteArray());
            Assert.Equal(command.RequestId, PutCommand.RequestIdOf(entry));
            AssertEqual(command.Put, put);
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
            if (PutFields.TryRead(bytes, out var put))
                AssertEqual(PutRequest.Parser.ParseFrom(bytes), put);
        }
    }

    [Fact]
    public void A_command_that_is_not_a_plain_put_falls_back_to_protobuf()
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k") };
        Assert.False(
            PutCommand.TryRead(
                new Command
                {
                    RequestId = 1,
                    Username = "alice",
                    Put = put,
                }.ToByteArray(),
                out _,
                out _,
                out _
            )
        );
        Assert.False(
            PutCommand.TryRead(
                new Command
                {
                    RequestId = 1,
                    DeleteRange = new() { Key = put.Key },
                }.ToByteArray(),
                out _,
                out _,
                out _
            )
        );
        Assert.False(PutCommand.TryRead([], out _, out _, out _));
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

    static void AssertEqual(PutRequest expected, PutFields actual)
    {
        Assert.Equal(expected.Key.ToByteArray(), actual.Key.ToArray());
        Assert.Equal(expected.Value.ToByteArray(), actual.Value.ToArray());
        Assert.Equal(
            (expected.Lease, expected.PrevKv, expected.IgnoreValue, expected.IgnoreLease),
            (actual.Lease, actual.PrevKv, actual.IgnoreValue, actual.IgnoreLease)
        );
    }
}
