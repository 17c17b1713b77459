using System.Text.Json;
using System.Text.Unicode;

namespace Store.History.Kubernetes;

/// <summary>
/// System.Text.Json checks only the syntax when it parses. Invalid UTF-8 and unpaired surrogates make it throw
/// <see cref="InvalidOperationException"/> later, wherever a string or a property name is first used.
/// </summary>
static class JsonText
{
    /// <summary>Whether the bytes are one JSON value in which every string can be decoded.</summary>
    public static bool IsValid(ReadOnlySpan<byte> json)
    {
        try
        {
            for (var reader = new Utf8JsonReader(json); reader.Read(); )
                if (reader.ValueIsEscaped)
                    _ = reader.GetString();
            return Utf8.IsValid(json);
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            return false;
        }
    }
}
