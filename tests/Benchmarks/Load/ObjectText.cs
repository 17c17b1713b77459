using System.Text;

namespace Benchmarks;

/// <summary>
/// A source of values that compress about as well as Kubernetes objects. It mixes recurring field names with random
/// identifiers, as in an object with managed fields.
/// </summary>
sealed class ObjectText
{
    /// <summary>The text is much larger than a compression window, so that values rarely repeat within one.</summary>
    const int TextBytes = 64 << 20;

    static readonly string[] Fields =
    [
        "annotations",
        "containerStatuses",
        "image",
        "imagePullPolicy",
        "labels",
        "lastTransitionTime",
        "ownerReferences",
        "readinessProbe",
        "resources",
        "securityContext",
        "terminationMessagePath",
        "volumeMounts",
    ];

    readonly byte[] text = Generate();

    /// <summary>Returns a part of the text, which depends only on the arguments.</summary>
    public ReadOnlyMemory<byte> Slice(uint seed, int length) =>
        text.AsMemory((int)(seed % (uint)(TextBytes - length)), length);

    static byte[] Generate()
    {
        var random = new Random(1);
        var text = new StringBuilder(TextBytes + 1024);
        while (text.Length < TextBytes)
        {
            var field = Fields[random.Next(Fields.Length)];
            text.Append("\"f:").Append(field).Append("\":{\".\":{},\"f:name\":{},\"f:value\":{}},\"").Append(field);
            text.Append("\":\"").Append(random.GetHexString(16, lowercase: true)).Append("\",");
        }
        return Encoding.ASCII.GetBytes(text.ToString());
    }
}
