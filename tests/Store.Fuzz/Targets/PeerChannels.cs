using System.Buffers;
using Store.Node.Peers;
using Store.Protocol.Etcdserverpb;
using Store.Storage.Snapshots;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the peer channels of an embedded member. The first record is a channel number, and each remaining record
/// contains a frame type and a payload. The fuzzer connects as a learner and sends the frames after a valid handshake.
/// Raft messages and membership changes are excluded because they legitimately change the member's behavior.
/// </summary>
sealed class PeerChannels : Parser
{
    static readonly Lazy<MemberAddResponse> Learner = new(() =>
        ServiceCalls.Call(
            "Cluster/MemberAdd",
            new MemberAddRequest { IsLearner = true, PeerURLs = { $"unix://{Scratch.PathOf("learner")}" } },
            MemberAddResponse.Parser
        )
    );

    public override long MaxAllocatedBytes(int inputBytes) => EmbeddedMember.MaxAllocatedBytes;

    public override IEnumerable<byte[]> Seeds()
    {
        byte[] number = [1, .. new byte[7]];
        foreach (var type in Enum.GetValues<FrameType>().Where(type => type >= FrameType.Ping))
            yield return Records.Join([(byte)PeerChannel.Messages], [(byte)type, .. number, 2]);
        foreach (var method in Enum.GetValues<PeerRpcMethod>())
            yield return Records.Join(
                [(byte)PeerChannel.Requests],
                [(byte)FrameType.Request, .. number, (byte)method, .. number]
            );
        yield return Records.Join(
            [(byte)PeerChannel.Snapshot],
            [(byte)FrameType.SnapshotBegin, 2, .. new byte[7]],
            [(byte)FrameType.SnapshotChunk, .. SnapshotChunk.Create(SnapshotChunkKind.End, 0, [])],
            [(byte)FrameType.SnapshotEnd]
        );
    }

    public override void Run(byte[] input)
    {
        var records = Records.Split(input);
        if (records[0] is not [var channel])
            return;
        var frames = new FrameBuffer();
        foreach (var record in records.Skip(1).Where(IsHarmless))
        {
            frames.BeginFrame((FrameType)record[0]);
            frames.Write(record.AsSpan(1));
            frames.EndFrame();
        }
        var (header, learner) = (Learner.Value.Header, Learner.Value.Member);
        var hello = new PeerHandshake(
            (PeerChannel)channel,
            header.ClusterId,
            new(learner.ID),
            new(header.MemberId),
            []
        );
        PortTraffic.Exchange(isPeer: true, [PortTraffic.Upgrade(hello), frames.Written.ToArray()]);
    }

    static bool IsHarmless(byte[] frame) =>
        frame is [>= (byte)FrameType.Ping, ..]
        && !(
            frame[0] == (byte)FrameType.Request && frame.ElementAtOrDefault(9) == (byte)PeerRpcMethod.ChangeMembership
        );
}
