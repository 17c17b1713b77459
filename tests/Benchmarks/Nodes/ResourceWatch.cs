using System.Buffers.Binary;
using System.Diagnostics;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using static Testing.Load.ProtobufReader;

namespace Benchmarks;

/// <summary>One API server's watch of one resource type. If its stream ends, it resumes on another member.</summary>
/// <param name="listed">The revision of the list that the watch follows.</param>
sealed class ResourceWatch(NodeLoad load, Resource resource, ResourceClient client, long listed) : IStreamHandler
{
    static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(25);

    readonly long started = Stopwatch.GetTimestamp();
    readonly List<long> received = [];
    MessageAssembler assembler = new();
    Http2Connection? connection;
    bool isClosed;

    long Last => received is [.., var last] ? last : listed;

    public void Open(TimeSpan delay) =>
        load.Loop.Connect(client.NextMember() ?? 0, delay, "/etcdserverpb.Watch/Watch", this, Connected, Lost);

    public void Close()
    {
        isClosed = true;
        Ended(0, reset: false);
    }

    public void RequestProgress() =>
        connection?.Broadcast(GrpcFraming.Write(ApiServerRequests.Progress(), stackalloc byte[16]));

    /// <summary>Counts the successful writes that did not arrive in order and with their previous values.</summary>
    public int CountMissed() =>
        resource.Revisions.Count(revision =>
            revision > listed && !(isClosed && revision > Last) && received.BinarySearch(revision) < 0
        );

    public void Received(int tag, ReadOnlySpan<byte> body) => assembler.Append(body, HandleResponse);

    public void Ended(int tag, bool reset)
    {
        if (connection is not null)
            load.Loop.Close(connection);
    }

    void Connected(Http2Connection opened)
    {
        (connection, assembler) = (opened, new());
        var request = GrpcFraming.Write(ApiServerRequests.Watch(resource.Prefix, Last + 1), stackalloc byte[256]);
        if (isClosed || !opened.TryOpen(0, request, endStream: false))
            load.Loop.Close(opened);
    }

    void Lost()
    {
        connection = null;
        if (!isClosed)
            Open(Backoff);
    }

    void HandleResponse(ReadOnlySpan<byte> message)
    {
        var response = new ProtobufReader(message);
        while (response.Next())
        {
            if (response.Field == WatchResponse.EventsFieldNumber)
                HandleEvent(response.Content);
        }
    }

    void HandleEvent(ReadOnlySpan<byte> change)
    {
        var current = ContentOf(change, Event.KvFieldNumber);
        var revision = NumberOf(current, KeyValue.ModRevisionFieldNumber);
        var isCreation = NumberOf(current, KeyValue.CreateRevisionFieldNumber) == revision;
        if (revision <= Last)
            throw new InvalidDataException($"The watch of {resource.Prefix} delivered {revision} after {Last}.");
        if (!isCreation && ContentOf(change, Event.PrevKvFieldNumber).IsEmpty)
            return;
        received.Add(revision);
        // The writes from before the watch have waited for the list, and a deletion has no value.
        var value = ContentOf(current, KeyValue.ValueFieldNumber);
        if (!value.IsEmpty && BinaryPrimitives.ReadInt64LittleEndian(value) is var due && due >= started)
            load.RecordDelivery(due);
    }
}
