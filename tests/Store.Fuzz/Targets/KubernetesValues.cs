using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.Kubernetes.Undo;
using Store.State.History;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the decoder for Kubernetes objects. The input is either a complete stored value, in protobuf or JSON, or a
/// pair of records. In a pair, the first record contains "apiVersion kind" and the second contains the protobuf body.
/// </summary>
sealed class KubernetesValues : Parser
{
    const int SeedDepth = 4;

    static readonly string[] Kinds =
    [
        "v1 Pod",
        "v1 Service",
        "v1 Secret",
        "v1 PersistentVolume",
        "v1 PersistentVolumeClaim",
        "batch/v1 Job",
        "apps/v1 ControllerRevision",
        "certificates.k8s.io/v1 CertificateSigningRequest",
        "example.com/v1 Unknown",
    ];

    static readonly string[] Directories =
    [
        "jobs",
        "rolebindings",
        "secrets",
        ServiceAddresses.Directory,
        ServedVersions.Crds,
    ];

    public override IEnumerable<string> Tokens => ["null", "{}", "[]", "\"\"", "1e999", "\\ud800", "\\n", "\"a\":1,"];

    public override IEnumerable<byte[]> Seeds()
    {
        foreach (var kind in Kinds)
        {
            var words = kind.Split(' ');
            var body = Message(KubernetesSchema.MessageOf(words[0], words[1]) ?? KubernetesSchema.UnknownKind, 0);
            yield return Records.Join(Utf8(kind), body);
            yield return Utf8(KubernetesObject.Read(ByteString.CopyFrom(Envelope(kind, body)))!.ToJsonString());
        }
        yield return Envelope(
            "v1 ConfigMap",
            Field(2, [.. Field(1, Utf8("a")), .. Field(2, Utf8("x\ny\n\U0001F600"))])
        );
        yield return Utf8(
            """
            {"apiVersion":"apiextensions.k8s.io/v1beta1","kind":"CustomResourceDefinition","metadata":{"name":"a"},
            "spec":{"validation":{},"versions":[{"name":"v1"}],"additionalPrinterColumns":[{"JSONPath":".a"}],
            "conversion":{"webhookClientConfig":{}}}}
            """
        );
    }

    public override void Run(byte[] input)
    {
        var value = ByteString.CopyFrom(
            Records.Split(input) is [var kind, var body] ? Envelope(Text(kind), body) : input
        );
        _ = YamlValue.Render(value);
        _ = ObjectMetadata.Read(value);
        if (KubernetesObject.Read(value) is not { } resource)
            return;
        _ = YamlWriter.Write(resource);
        foreach (var directory in Directories)
            PrepareRestore(new("/", KubernetesResource.BuiltIn[directory], "shop", "a"), value);
        if (
            value.Span.StartsWith(KubernetesKey.ProtobufMagic) && KubernetesObject.ReadLossless(value) is ({ } whole, _)
        )
            _ = KubernetesEncoder.Encode(whole);
    }

    /// <summary>Runs the steps of <c>store restore</c> that require neither a member nor an API server.</summary>
    static void PrepareRestore(KubernetesKey key, ByteString value)
    {
        var resource = KubernetesObject.Read(value)!;
        _ = OmittedObjects.IsRuntimeState(key, value);
        _ = OmittedObjects.ReasonToSkip(key, resource);
        _ = EarlierObject.Mismatch(key, resource);
        _ = ObjectText.Effects(key, resource).ToList();
        _ = Ownership.Managers(resource, resource, new Dictionary<string, string> { ["a"] = "b" });
        _ = KubernetesObject.ToUtf8(ServerManagedFields.ForUpdate(key, resource, resource));
        _ = ServedVersions.TryConvert(key, ServerManagedFields.ForCreate(key, resource), "v1");
    }

    static byte[] Envelope(string type, byte[] body)
    {
        var words = type.Split(' ', 2);
        return
        [
            .. "k8s\0"u8,
            .. Field(1, [.. Field(1, Utf8(words[0])), .. Field(2, Utf8(words[^1]))]),
            .. Field(2, body),
        ];
    }

    /// <summary>
    /// Builds a sample message. Messages near the root have all fields set, and deeply nested messages have only their
    /// first three fields set.
    /// </summary>
    static byte[] Message(string type, int depth) =>
        [
            .. KubernetesSchema
                .FieldsOf(type)
                .Take(
                    depth < 2 ? int.MaxValue
                    : depth < SeedDepth ? 3
                    : 0
                )
                .SelectMany(field =>
                    field.Shape == FieldShape.Map
                        ? Field(field.Number, [.. Field(1, Utf8("key")), .. Value(2, field.Type, depth)])
                        : Value(field.Number, field.Type, depth)
                ),
        ];

    static byte[] Value(int number, string type, int depth) =>
        type switch
        {
            "b" or "i" or "d" => [.. Varint((ulong)number << 3), 1],
            "s" or "y" => Field(number, Utf8("a")),
            "resource.Quantity" => Field(number, Field(1, Utf8("1Gi"))),
            "meta.v1.Time" or "meta.v1.MicroTime" => Field(number, [8, .. Varint(1_800_000_000)]),
            "intstr.IntOrString" => Field(number, [8, 0, 16, 80]),
            "meta.v1.FieldsV1" or "runtime.RawExtension" => Field(number, Field(1, Utf8("""{"f:spec":{"f:a":{}}}"""))),
            _ => Field(number, Message(type, depth + 1)),
        };

    static byte[] Field(int number, byte[] content) =>
        [.. Varint((ulong)number << 3 | 2), .. Varint((ulong)content.Length), .. content];

    static byte[] Varint(ulong number)
    {
        var bytes = new byte[State.Engine.Varint.Size(number)];
        _ = State.Engine.Varint.Write(bytes.AsSpan(), number);
        return bytes;
    }
}
