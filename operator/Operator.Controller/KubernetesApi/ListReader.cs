using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// Reads a list response as a stream, so that only one object is in memory at a time, regardless of the size of the
/// list.
/// </summary>
sealed class ListReader(Action<JsonElement> onItem)
{
    const int BufferBytes = 64 << 10;

    /// <summary>The maximum size of one object. It is several times the API server's own limit.</summary>
    public const int MaxObjectBytes = 16 << 20;

    JsonReaderState state = new(new JsonReaderOptions { MaxDepth = int.MaxValue });
    bool inItems;

    /// <summary>The resource version of the list.</summary>
    public string ResourceVersion { get; private set; } = "";

    /// <summary>The continue token for the next page, or <c>null</c> on the last page.</summary>
    public string? Continue { get; private set; }

    public async Task<ApiResult<ListReader>> ReadAsync(Stream body, CancellationToken cancellation)
    {
        var reader = PipeReader.Create(body, new StreamPipeReaderOptions(bufferSize: BufferBytes));
        try
        {
            long left = 0;
            while (true)
            {
                // Wait until the amount of unconsumed data has doubled, so that a large object is not reparsed for each
                // packet.
                var result = await reader.ReadAtLeastAsync((int)(2 * left) + 1, cancellation);
                var buffer = result.Buffer;
                while (TryReadNext(ref buffer, result.IsCompleted)) { }
                if (result.IsCompleted)
                {
                    // Treating this response as an empty list would imply that all objects were deleted.
                    if (ResourceVersion.Length == 0)
                        throw new JsonException("the response is not a list");
                    return this;
                }

                left = buffer.Length;
                if (left > MaxObjectBytes)
                    throw new IOException($"an object in the list is larger than {MaxObjectBytes >> 20} MiB");
                reader.AdvanceTo(buffer.Start, buffer.End);
            }
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }

    /// <summary>Consumes the next object or field of the list. Returns <c>false</c> if more data is needed.</summary>
    bool TryReadNext(ref ReadOnlySequence<byte> buffer, bool isLast)
    {
        var json = new Utf8JsonReader(buffer, isLast, state);
        if (!json.Read())
            return false;
        if (inItems && json.TokenType == JsonTokenType.EndArray)
            inItems = false;
        else if (inItems)
        {
            if (Value(ref json, buffer) is not { } item)
                return false;
            using (item)
                onItem(item.RootElement);
        }
        else if (json.TokenType == JsonTokenType.PropertyName && !TryReadField(ref json, buffer))
            return false;
        state = json.CurrentState;
        buffer = buffer.Slice(json.Position);
        return true;
    }

    bool TryReadField(ref Utf8JsonReader json, ReadOnlySequence<byte> buffer)
    {
        var isItems = json.ValueTextEquals("items");
        var isMetadata = json.ValueTextEquals("metadata");
        if (!json.Read())
            return false;
        if (isItems && json.TokenType == JsonTokenType.StartArray)
            return inItems = true;
        if (!isMetadata)
            return json.TrySkip();
        if (Value(ref json, buffer) is not { } metadata)
            return false;
        using (metadata)
        {
            ResourceVersion = ObjectReader.Text(metadata.RootElement, "resourceVersion") ?? "";
            Continue = ObjectReader.Text(metadata.RootElement, "continue") is { Length: > 0 } next ? next : null;
        }

        return true;
    }

    /// <summary>
    /// Parses the value at the reader's current token. Returns <c>null</c> if the value is incomplete.
    /// </summary>
    static JsonDocument? Value(ref Utf8JsonReader json, ReadOnlySequence<byte> buffer)
    {
        var from = json.TokenStartIndex;
        return json.TrySkip()
            ? JsonDocument.Parse(buffer.Slice(from, json.BytesConsumed - from), ObjectReader.Documents)
            : null;
    }
}
