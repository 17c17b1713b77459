using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>
/// Generates random spec changes. Some changes affect the fields that users edit most often. The remaining changes set
/// an arbitrary field to a valid or invalid value.
/// </summary>
sealed class SpecChanges(Random random)
{
    static readonly string[] Tags = ["dev", "v2", "v3", SpecWalk.MissingTag];

    /// <summary>The issuer configurations to choose from. They refer only to objects that the test creates.</summary>
    static readonly string[] Issuers =
    [
        """{"selfSigned":{}}""",
        """{"provided":{"memberSecretRef":{"name":"standard"}}}""",
        """{"provided":{"memberSecretRef":{"name":"standard"},"operatorSecretRef":{"name":"standard"}}}""",
        """{"certManager":{"issuerRef":{"name":"standard"}}}""",
    ];

    /// <summary>
    /// The fields that a random walk may change. spec.bootstrap is excluded because it is immutable after bootstrap
    /// (see RestoreTests). spec.suspend is excluded because a cluster that is created in the suspended state has no
    /// members and cannot serve as the reference (see SuspendTests). spec.replication and spec.shadow need a
    /// second cluster. A trust bundle could refer to the Secret that <see cref="ExternalCertificates"/> damages.
    /// </summary>
    static readonly IReadOnlyList<SpecField> MutableFields =
    [
        .. SpecField.All.Where(field =>
            field.Path[0] is not ("bootstrap" or "suspend" or "replication" or "shadow")
            && !field.Path.Contains("trustBundle")
        ),
    ];

    /// <summary>Returns the initial spec, which determines the TLS configuration.</summary>
    public (string Description, JsonObject Spec) First() => WithTls(Next([]));

    /// <summary>Returns the same spec with a different TLS configuration, for a recreated StoreCluster.</summary>
    public (string Description, JsonObject Spec) WithOtherTls(JsonObject spec) =>
        WithTls(("recreated StoreCluster", spec));

    (string Description, JsonObject Spec) WithTls((string Description, JsonObject Spec) change)
    {
        var tls = new JsonObject();
        foreach (var side in new[] { "client", "peer" })
        {
            if (random.Next(3) != 0)
                tls[side] = new JsonObject { ["issuer"] = JsonNode.Parse(Issuers[random.Next(Issuers.Length)]) };
        }

        if (tls["client"] is { } client && random.Next(3) == 0)
            client["mode"] = "Server";
        var (description, spec) = With(change.Spec, "spec.tls", tls.Count == 0 || random.Next(4) == 0 ? null : tls);
        return ($"{change.Description}; {description}", spec);
    }

    public (string Description, JsonObject Spec) Next(JsonObject spec)
    {
        switch (random.Next(10))
        {
            case 0 or 1:
                return With(spec, "spec.replicas", JsonValue.Create(1 + 2 * random.Next(4)));
            case 2:
                return With(spec, "spec.image", JsonValue.Create($"localhost/store:{Tags[random.Next(Tags.Length)]}"));
        }

        var selected = MutableFields[random.Next(MutableFields.Count)];
        // TLS cannot be added to a plaintext cluster. Skip most such attempts, because spec.tls has many fields and
        // would otherwise be selected too often.
        if (selected.Path[0] == "tls" && !spec.ContainsKey("tls") && random.Next(8) != 0)
            return Next(spec);
        if (random.Next(5) == 0)
            return With(spec, selected.Name, null);
        var values =
            random.Next(5) == 0 && FieldValues.Invalid(selected.Schema) is { Count: > 0 } invalid
                ? invalid
                : FieldValues.Valid(selected.Path[^1], selected.Schema);
        var changed = With(spec, selected.Name, values[random.Next(values.Count)]);
        // Sometimes change two fields at once, which may conflict.
        if (random.Next(3) != 0)
            return changed;
        var (more, both) = Next(changed.Spec);
        return ($"{changed.Description}; {more}", both);
    }

    static (string Description, JsonObject Spec) With(JsonObject spec, string name, JsonNode? value) =>
        (
            $"{name} = {value?.ToJsonString() ?? "(absent)"}",
            SpecField.All.Single(one => one.Name == name).Set(spec, value)
        );
}
