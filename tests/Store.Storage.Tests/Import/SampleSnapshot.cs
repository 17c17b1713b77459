using System.Security.Cryptography;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.EtcdFormat;
using Store.State.StateMachines;
using Store.Storage.Bolt;

namespace Store.Storage.Tests;

/// <summary>Creates the inputs of a restore: a snapshot file and the first entry of the new log.</summary>
static class SampleSnapshot
{
    public static PersistRequest BootstrapRequest()
    {
        var context = new MemberChange
        {
            Member = new()
            {
                ID = 8,
                Name = "m",
                PeerURLs = { "http://x:1" },
            },
        };
        return new(
            0,
            new HardState(new(1), NodeId.None, new(1)),
            [
                new(
                    new(1),
                    new(1),
                    EntryKind.ConfigChange,
                    new ConfigChange(ConfigChangeKind.AddVoter, new(8), context.ToByteArray()).Encode()
                ),
            ],
            null
        );
    }

    public static void Save(string path, bool appendHash)
    {
        var state = StateMachine.Open(new MemoryEngine(), new());
        foreach (var key in new[] { "a", "b" })
        {
            var command = new Command { Put = new PutRequest { Key = ByteString.CopyFromUtf8(key) } };
            state.Apply([new(new(1), state.Applied.Next, EntryKind.Normal, command.ToByteArray())]);
        }
        using var view = state.View.Pin();
        Save(path, appendHash, EtcdBackend.Buckets(view));
    }

    public static void Save(string path, bool appendHash, IReadOnlyList<BackendBucket> buckets)
    {
        using var content = new MemoryStream();
        using var layout = BoltImage.Measure(buckets, CancellationToken.None);
        foreach (var piece in BoltImage.Write(buckets, layout))
            content.Write(piece.Span);
        if (appendHash)
            content.Write(SHA256.HashData(content.ToArray()));
        File.WriteAllBytes(path, content.ToArray());
    }
}
