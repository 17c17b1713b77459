using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;

namespace Operator.Controller.KubernetesApi;

/// <summary>Reads the text of a list object by object: one is in memory at a time, whatever tenants have written into
/// all the others.</summary>
sealed class ListReader(Action<JsonElement> take)
{
    const int BufferBytes = 64 << 10;

    /// <summary>Several times what an API server stores of one object.</summary>
    public const int MaxObjectBytes = 16 << 20;

    JsonReaderState state = new(new JsonReaderOptions { MaxDepth = int.MaxValue });
    bool inItems;

    /// <summary>Of the whole list.</summary>
    public string ResourceVersion { get; private set; } = "";

    /// <summary>Where the next page begins; null on the last one.</summary>
    public string? Continue { get; private set; }

    public async Task<ApiResult<ListReader>> ReadAsync(Stream body, CancellationToken cancellation)
    {
        var reader = PipeReader.Create(body, new StreamPipeReaderOptions(bufferSize: BufferBytes));
        try
        {
            long left = 0;
            while (true)
            {
                // Twice as much as did not suffice, so that a long object is not parsed again with each packet.
                var result = await reader.ReadAtLeastAsync((int)(2 * left) + 1, cancellation);
                var buffer = result.Buffer;
                while (TryTake(ref buffer, result.IsCompleted)) { }
                if (result.IsCompleted)
                {
                    // Taken for an empty list, it would say that everything is gone.
                    if (ResourceVersion.Length == 0)
                        throw new JsonException("it is no list");
                    return this;
                }

                left = buffer.Length;
                if (left > MaxObjectBytes)
                    throw new IOException($"an object of the list is larger than {MaxObjectBytes >> 20} MiB");
                reader.AdvanceTo(buffer.Start, buffer.End);
            }
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }

    /// <summary>The next object or field of the list; false when more has to be read first.</summary>
    bool TryTake(ref ReadOnlySequence<byte> buffer, bool isLast)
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
                take(item.RootElement);
        }
        else if (json.TokenType == JsonTokenType.PropertyName && !TryTakeField(ref json, buffer))
            return false;
        state = json.CurrentState;
        buffer = buffer.Slice(json.Position);
        return true;
    }

    bool TryTakeField(ref Utf8JsonReader json, ReadOnlySequence<byte> buffer)
    {
        var (isItems, isMetadata) = (json.ValueTextEquals("items"), json.ValueTextEquals("metadata"));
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

    /// <summary>From the token where the reader is to its end; null when that has yet to arrive.</summary>
    static JsonDocument? Value(ref Utf8JsonReader json, ReadOnlySequence<byte> buffer)
    {
        var from = json.TokenStartIndex;
        return json.TrySkip()
            ? JsonDocument.Parse(buffer.Slice(from, json.BytesConsumed - from), ObjectReader.Documents)
            : null;
    }
}
