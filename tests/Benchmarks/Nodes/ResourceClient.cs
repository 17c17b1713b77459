using System.Buffers.Binary;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using static Testing.Load.ProtobufReader;

namespace Benchmarks;

/// <summary>
/// Writes one resource type for one API server. Like etcd's Go client, it uses the members in turn, and sends a write
/// again only if the member has rejected it. Each value starts with the time at which its write was due.
/// </summary>
sealed class ResourceClient
{
    /// <summary>The default of the API server's <c>--max-mutating-requests-inflight</c>.</summary>
    const int MaxInFlight = 200;

    readonly NodeLoad load;
    readonly Resource resource;
    readonly WriteConnection[] connections;
    readonly PriorityQueue<Write, long> waiting = new();
    readonly Random random = new(2);
    readonly byte[] value;
    readonly byte[] buffer;
    int inFlight;
    int turn;

    public ResourceClient(NodeLoad load, Resource resource)
    {
        (this.load, this.resource) = (load, resource);
        (value, buffer) = (new byte[resource.ValueBytes], new byte[resource.ValueBytes + 1024]);
        connections =
        [
            .. Enumerable.Range(0, NodeLoad.Members).Select(member => new WriteConnection(this, load.Loop, member)),
        ];
        Array.ForEach(connections, connection => connection.Open(TimeSpan.Zero));
    }

    public bool IsIdle => inFlight == 0 && waiting.Count == 0;

    /// <summary>Returns the next member that accepts requests, or <c>null</c>.</summary>
    public int? NextMember() =>
        Enumerable.Range(0, connections.Length).Select(_ => Next()).FirstOrDefault(IsReady)?.Member;

    public void Enqueue(Write write) => waiting.Enqueue(write, write.Due);

    public void SendWaiting()
    {
        while (inFlight < MaxInFlight && waiting.TryPeek(out var write, out _) && TrySend(write))
        {
            waiting.Dequeue();
            inFlight++;
        }
    }

    public void Retry(Write write)
    {
        inFlight--;
        Enqueue(write);
    }

    /// <summary>Handles the end of a call. An error has no response.</summary>
    public void Complete(Write write)
    {
        var response = write.Response.AsSpan(Math.Min(write.Response.Length, GrpcFraming.PrefixSize));
        var succeeded = NumberOf(response, TxnResponse.SucceededFieldNumber) != 0;
        if (!succeeded && !response.IsEmpty && write.Kind != WriteKind.Create)
        {
            // An earlier write was reported as failed, but has taken effect.
            var range = ContentOf(ContentOf(response, TxnResponse.ResponsesFieldNumber), 1);
            write.Target.ModRevision = NumberOf(ContentOf(range, RangeResponse.KvsFieldNumber), 3);
            Retry(write);
            return;
        }
        inFlight--;
        if (succeeded)
        {
            var isNoOp = write is { Kind: WriteKind.Delete, Target.ModRevision: 0 };
            write.Target.ModRevision = NumberOf(ContentOf(response, 1), ResponseHeader.RevisionFieldNumber);
            if (!isNoOp)
                resource.Revisions.Add(write.Target.ModRevision);
        }
        load.Finish(resource, write, succeeded);
    }

    public void Close() => Array.ForEach(connections, connection => connection.Close());

    static bool IsReady(WriteConnection connection) => connection.IsReady;

    WriteConnection Next() => connections[turn = (turn + 1) % connections.Length];

    bool TrySend(Write write)
    {
        var request = GrpcFraming.Write(RequestOf(write), buffer);
        for (var attempt = 0; attempt < connections.Length; attempt++)
        {
            if (Next().TrySend(write, request))
                return true;
        }
        return false;
    }

    TxnRequest RequestOf(Write write)
    {
        var (key, revision) = (write.Target.Key, write.Target.ModRevision);
        if (write.Kind == WriteKind.Delete)
            return ApiServerRequests.Delete(key, revision);
        load.Text.Slice((uint)random.Next() ^ (uint)write.Due, value.Length).CopyTo(value);
        BinaryPrimitives.WriteInt64LittleEndian(value, write.Due);
        return write.Kind == WriteKind.Create
            ? ApiServerRequests.Create(key, UnsafeByteOperations.UnsafeWrap(value), resource.Lease)
            : ApiServerRequests.Update(key, UnsafeByteOperations.UnsafeWrap(value), revision);
    }
}
