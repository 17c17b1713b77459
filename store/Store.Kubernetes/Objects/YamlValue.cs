using System.Text.Json.Nodes;
using Google.Protobuf;

namespace Store.Kubernetes.Objects;

/// <summary>Converts stored Kubernetes objects to YAML for the responses of the history service.</summary>
public static class YamlValue
{
    /// <summary>
    /// The maximum number of JSON nodes per object. The YAML for an object with more nodes would almost always exceed
    /// <see cref="MaxLength"/>.
    /// </summary>
    const int MaxNodes = 100_000;

    /// <summary>
    /// The worst-case memory use of one JSON node in bytes, including its YAML emitter events. The worst case is an
    /// object with a single field.
    /// </summary>
    const int NodeBytes = 560;

    /// <summary>
    /// The maximum length of the YAML text for one value. A change contains both the old and the new value, and must
    /// fit in the 4 MiB message limit of clients.
    /// </summary>
    const int MaxLength = 3 << 19;

    /// <summary>
    /// The maximum number of YAML characters per byte of the stored value. Only deliberately crafted input exceeds this
    /// ratio.
    /// </summary>
    const int LengthPerByte = 16;

    /// <summary>
    /// Returns the maximum memory in bytes for converting one value, which covers the nodes, their strings and two
    /// copies of the text.
    /// </summary>
    public static long MemoryBytes(int valueBytes) => (long)MaxNodes * NodeBytes + 4L * valueBytes + 4L * MaxLength;

    /// <summary>
    /// Returns the object as YAML without managedFields, or <c>null</c> if the value is not a Kubernetes object. An
    /// oversized object is replaced by an explanatory comment, because failing the request would also hide all other
    /// keys from the client.
    /// </summary>
    public static string? Render(ByteString value) => Render(value, Read(value, out var isTooLarge), isTooLarge);

    public static JsonObject? Read(ByteString value, out bool isTooLarge) =>
        KubernetesObject.Read(value, MaxNodes, out isTooLarge);

    /// <summary>Renders the result of <see cref="Read"/>, which the caller may have modified.</summary>
    public static string? Render(ByteString value, JsonObject? read, bool isTooLarge)
    {
        if (read is null)
            return isTooLarge ? TooLarge(value, $"it has more than {MaxNodes} fields and list items") : null;
        (read["metadata"] as JsonObject)?.Remove("managedFields");
        var maxLength = (int)Math.Min(MaxLength, (long)LengthPerByte * value.Length);
        return YamlWriter.Write(read, maxLength) ?? TooLarge(value, $"the text would exceed {maxLength} characters");
    }

    static string TooLarge(ByteString value, string reason) =>
        $"# This value of {value.Length} bytes is too large to show as YAML: {reason}.\n# Request it without the 'yaml'"
        + $" option to get the stored value.\n";
}
