using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s;
using k8s.Models;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// A single watch event. A bookmark event contains only a resource version, and an error event contains only
/// <see cref="Error"/>.
/// </summary>
sealed record WatchEvent<T>(Decoded<T> Read, string? ResourceVersion, bool IsDeletion = false, ApiError? Error = null)
    where T : class;

/// <summary>
/// Reads a watch stream line by line. The reader times out if the stream is idle for too long, because a half-open
/// connection reports no error.
/// </summary>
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
                while (buffer.PositionOf((byte)'\n') is { } end)
                {
                    var line = buffer.Slice(0, end);
                    buffer = buffer.Slice(buffer.GetPosition(1, end));
                    if (!line.IsEmpty)
                        yield return Parse<T>(line, quota);
                }

                if (buffer.Length > ListReader.MaxObjectBytes)
                    throw new IOException($"a watch event is larger than {ListReader.MaxObjectBytes >> 20} MiB");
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
        using var idleTimeout = new CancellationTokenSource(idle, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, idleTimeout.Token);
        try
        {
            return await reader.ReadAsync(linked.Token);
        }
        catch (OperationCanceledException)
            when (idleTimeout.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"the watch received no events for {idle.TotalSeconds:0} s");
        }
    }

    /// <summary>
    /// Parses one event. For an unreadable object, the event still includes the resource version and the decoding
    /// error.
    /// </summary>
    static WatchEvent<T> Parse<T>(ReadOnlySequence<byte> line, CacheQuota? quota)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        using var document = JsonDocument.Parse(line, ObjectReader.Documents);
        if (ObjectReader.Field(document.RootElement, "object") is not { ValueKind: JsonValueKind.Object } item)
            throw new JsonException("the watch returned a line that is not an event");
        var version = ObjectReader.Text(ObjectReader.Field(item, "metadata"), "resourceVersion");
        switch (ObjectReader.Text(document.RootElement, "type"))
        {
            case "ERROR":
                var status = KubernetesJson.Deserialize<V1Status>(item);
                var code = (HttpStatusCode)(status.Code ?? 500);
                return new(default, null, Error: new ApiError(code, status.Reason ?? "Error", status.Message ?? ""));
            case "BOOKMARK":
                return new(default, version);
            case "DELETED":
                return new(ObjectReader.Read<T>(item), version, IsDeletion: true);
            default:
                var read = ObjectReader.Read<T>(item);
                return new(quota?.Admit(read, item) ?? read, version);
        }
    }
}
