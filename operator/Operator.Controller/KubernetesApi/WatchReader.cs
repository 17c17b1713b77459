using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s;
using k8s.Models;

namespace Operator.Controller.KubernetesApi;

/// <summary>One line of a watch. A bookmark has only a resource version, an error only <see cref="Error"/>.</summary>
sealed record WatchEvent<T>(Reading<T> Read, string? ResourceVersion, bool IsDeletion = false, ApiError? Error = null)
    where T : class;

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
                while (buffer.PositionOf((byte)'\n') is { } end)
                {
                    var line = buffer.Slice(0, end);
                    buffer = buffer.Slice(buffer.GetPosition(1, end));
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

    /// <summary>An object that cannot be read comes with what is wrong with it, and its resource version is not
    /// lost.</summary>
    static WatchEvent<T> Parse<T>(ReadOnlySequence<byte> line, CacheQuota? quota)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        using var document = JsonDocument.Parse(line, ObjectReader.Documents);
        if (ObjectReader.Field(document.RootElement, "object") is not { ValueKind: JsonValueKind.Object } item)
            throw new JsonException("a line of the watch is no event");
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
                return new(quota?.Take(read, item) ?? read, version);
        }
    }
}
