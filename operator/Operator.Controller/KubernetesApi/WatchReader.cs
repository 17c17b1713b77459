using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s;
using k8s.Models;

namespace Operator.Controller.KubernetesApi;

enum WatchEventKind
{
    Upsert,
    Delete,
    Bookmark,
    Error,
}

/// <summary>One line of a watch. A bookmark has only a resource version, an error only <see cref="Error"/>.</summary>
sealed record WatchEvent<T>(WatchEventKind Kind, T? Object, string? ResourceVersion, ApiError? Error)
    where T : class
{
    /// <summary>Of an upsert or a deletion without <see cref="Object"/>.</summary>
    public Unreadable? Flaw { get; init; }
}

/// <summary>Reads a watch line by line, and gives up on one that has been silent for too long: a connection whose other
/// end is gone says nothing.</summary>
static class WatchReader
{
    public static async IAsyncEnumerable<WatchEvent<T>> ReadAsync<T>(
        Stream stream,
        TimeSpan idle,
        TimeProvider time,
        CacheQuota? quota,
        [EnumeratorCancellation] CancellationToken cancellation
    )
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var reader = PipeReader.Create(stream);
        try
        {
            while (true)
            {
                var result = await ReadWithinAsync(reader, idle, time, cancellation);
                var buffer = result.Buffer;
                while (TryTakeLine(ref buffer, out var line))
                {
                    if (!line.IsEmpty)
                        yield return Parse<T>(line, quota);
                }

                if (buffer.Length > ListReader.MaxObjectBytes)
                    throw new IOException($"a line of the watch is longer than {ListReader.MaxObjectBytes >> 20} MiB");
                reader.AdvanceTo(buffer.Start, buffer.End);
                if (result.IsCompleted)
                    yield break;
            }
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }

    static async ValueTask<ReadResult> ReadWithinAsync(
        PipeReader reader,
        TimeSpan idle,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        using var silence = new CancellationTokenSource(idle, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, silence.Token);
        try
        {
            return await reader.ReadAsync(either.Token);
        }
        catch (OperationCanceledException)
            when (silence.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"the watch was silent for {idle.TotalSeconds:0} s");
        }
    }

    static bool TryTakeLine(ref ReadOnlySequence<byte> buffer, out ReadOnlySequence<byte> line)
    {
        var end = buffer.PositionOf((byte)'\n');
        if (end is null)
        {
            line = default;
            return false;
        }

        line = buffer.Slice(0, end.Value);
        buffer = buffer.Slice(buffer.GetPosition(1, end.Value));
        return true;
    }

    /// <summary>An object that cannot be read comes with what is wrong with it, and its resource version is not
    /// lost.</summary>
    static WatchEvent<T> Parse<T>(ReadOnlySequence<byte> line, CacheQuota? quota)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        using var document = JsonDocument.Parse(line, ObjectReader.Documents);
        if (
            document.RootElement is not { ValueKind: JsonValueKind.Object } change
            || !change.TryGetProperty("object", out var item)
            || item.ValueKind != JsonValueKind.Object
        )
            throw new JsonException("a line of the watch is no event");
        var type = ObjectReader.Text(change, "type");
        if (type == "ERROR")
            return Failed<T>(item);
        var version = item.TryGetProperty("metadata", out var metadata)
            ? ObjectReader.Text(metadata, "resourceVersion")
            : null;
        if (type == "BOOKMARK")
            return new WatchEvent<T>(WatchEventKind.Bookmark, null, version, null);
        var read = ObjectReader.Read<T>(item);
        if (type != "DELETED")
            read = quota?.Take(read, item) ?? read;
        return new WatchEvent<T>(
            type == "DELETED" ? WatchEventKind.Delete : WatchEventKind.Upsert,
            read.Object,
            version,
            null
        )
        {
            Flaw = read.Flaw,
        };
    }

    static WatchEvent<T> Failed<T>(JsonElement item)
        where T : class
    {
        var status = KubernetesJson.Deserialize<V1Status>(item);
        var error = new ApiError(
            (System.Net.HttpStatusCode)(status.Code ?? 500),
            status.Reason ?? "Error",
            status.Message ?? ""
        );
        return new WatchEvent<T>(WatchEventKind.Error, null, null, error);
    }
}
