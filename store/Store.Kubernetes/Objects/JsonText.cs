using System.Text.Json;
using System.Text.Unicode;

namespace Store.Kubernetes.Objects;

/// <summary>
/// Validates JSON text. System.Text.Json checks only the syntax during parsing. It detects invalid UTF-8 and unpaired
/// surrogates later, and throws <see cref="InvalidOperationException"/> when the affected string or property name is
/// first used.
/// </summary>
public static class JsonText
{
    /// <summary>Returns whether the bytes are a single JSON value in which every string can be decoded.</summary>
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
