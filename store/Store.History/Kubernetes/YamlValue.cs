using System.Text.Json.Nodes;
using Google.Protobuf;

namespace Store.History.Kubernetes;

/// <summary>Shows stored Kubernetes objects as YAML in the responses of the history service.</summary>
static class YamlValue
{
    /// <summary>An object with more nodes would rarely fit into <see cref="LengthMax"/>.</summary>
    const int NodesMax = 100_000;

    /// <summary>The memory of the largest kind of node, an object with one field, and of its YAML events.</summary>
    const int NodeBytes = 560;

    /// <summary>A change has two values, and clients accept messages of 4 MiB.</summary>
    const int LengthMax = 3 << 19;

    /// <summary>The limit for characters of YAML per byte of the value. Only crafted input exceeds it.</summary>
    const int LengthPerByte = 16;

    /// <summary>The memory that converting one value can take: nodes, their strings, and the text twice.</summary>
    public static long MemoryBytes(int valueBytes) => (long)NodesMax * NodeBytes + 4L * valueBytes + 4L * LengthMax;

    /// <summary>
    /// Returns the object without managedFields, or null if the value is not a Kubernetes object. An object that is too
    /// large becomes a comment that says so: failing the request would also hide all other keys from the client.
    /// </summary>
    public static string? Of(ByteString value)
    {
        if (KubernetesObject.Read(value, NodesMax, out var isTooLarge) is not { } read)
            return isTooLarge ? TooLarge(value, $"it has more than {NodesMax} fields and list items") : null;
        (read["metadata"] as JsonObject)?.Remove("managedFields");
        var lengthMax = (int)Math.Min(LengthMax, (long)LengthPerByte * value.Length);
        return YamlWriter.Write(read, lengthMax) ?? TooLarge(value, $"it would take more than {lengthMax} characters");
    }

    static string TooLarge(ByteString value, string reason) =>
        $"# This value of {value.Length} bytes is too large to show as YAML: {reason}.\n"
        + "# Request it without yaml to get the stored value.\n";
}
