using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Xunit;

namespace Operator.Tests;

/// <summary>Edits one object on a real API server as a user would, and waits until each edit is reverted.</summary>
/// <param name="path">The object's path on the API server.</param>
/// <param name="edited">Called after each accepted edit.</param>
sealed class ManualEdits(ControlPlane plane, string path, Func<Task> edited)
{
    /// <summary>Alternative valid values for fields that do not accept arbitrary text.</summary>
    static readonly string[] AlternativeValues =
    [
        .. "UDP Always Never File HTTPS RollingUpdate Unconfined AlwaysAllow Egress NodePort ClientIP Local".Split(' '),
        .. "Default DoNotSchedule Delete 1Mi 1m 64Gi metadata.uid".Split(' '),
        "client auth",
        "server auth",
    ];

    /// <summary>The fields that Kubernetes assigns and the operator does not set.</summary>
    static readonly string[] ServerAssignedFields =
    [
        "clusterIP",
        "clusterIPs",
        "ipFamilies",
        "ipFamilyPolicy",
        "nodePort",
    ];

    /// <summary>The distance between the edited fields. Each edit waits for a reconcile.</summary>
    static readonly int Stride = Selection.Size(normal: 6, soak: 1);

    JsonObject? original;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>
    /// Whether the object is a pod or PVC. The spec of such an object comes from a template, and the operator sets only
    /// its labels.
    /// </summary>
    bool IsTemplated => path.Split('/')[^2] is "pods" or "persistentvolumeclaims";

    public int RevertedCount { get; private set; }

    /// <summary>
    /// Changes and removes the fields in turn, which is every field in <c>make soak</c>. Returns the fields for which
    /// the API server rejected or ignored every change.
    /// </summary>
    public async Task<IReadOnlyList<string>> EditFieldsAsync()
    {
        var immutable = new List<string>();
        foreach (var (field, value) in Leaves(await ReadAsync(), "").Where((_, index) => index % Stride == 0))
        {
            var changed = false;
            foreach (var other in OtherValues(value))
                changed = changed || await TryAsync(Operation("replace", field, other));
            if (!await TryAsync(Operation("remove", field)) && !changed)
                immutable.Add(field);
        }

        await TryAsync(Operation("remove", "/metadata/labels"));
        if (!IsTemplated)
            await TryAsync(Operation("remove", "/metadata/ownerReferences"));
        return immutable;
    }

    /// <summary>Applies a JSON patch or a merge patch, which the API server must accept.</summary>
    public async Task ApplyAsync(string patch) => Assert.True(await TryAsync(JsonNode.Parse(patch)!), patch);

    /// <summary>
    /// Applies an edit and waits until it is reverted. Returns <c>false</c> if the API server rejected the edit or the
    /// edit changed nothing.
    /// </summary>
    async Task<bool> TryAsync(JsonNode patch)
    {
        var before = original ??= await ReadAsync();
        if (await SendAsync(plane, path, patch) is not { } after || JsonNode.DeepEquals(Content(after), before))
            return false;
        await edited();
        await Wait.UntilAsync(
            async () => await ReadAsync() is var now && JsonNode.DeepEquals(now, before) ? null : $"{before}\n{now}",
            TimeSpan.FromSeconds(60),
            $"{patch.ToJsonString()} is reverted on {path}"
        );
        RevertedCount++;
        return true;
    }

    async Task<JsonObject> ReadAsync() => Content((await SendAsync(plane, path))!);

    JsonObject Content(JsonNode item)
    {
        var metadata = item["metadata"]!;
        var labels = metadata["labels"]?.DeepClone().AsObject();
        var content = new JsonObject { ["metadata"] = new JsonObject { ["labels"] = labels } };
        if (IsTemplated)
        {
            Remove(labels, key =>
                !key.StartsWith("storecluster.io/", StringComparison.Ordinal)
                && !Core.Model.Labels.ForCluster("").ContainsKey(key)
            );
            return content;
        }

        content["metadata"]!["ownerReferences"] = metadata["ownerReferences"]?.DeepClone();
        if (item["spec"] is not { } spec)
            return content;
        content["metadata"]!["annotations"] = metadata["annotations"]?.DeepClone();
        content["spec"] = spec.DeepClone();
        Remove(content, key =>
            ServerAssignedFields.Contains(key)
            || key is Core.Model.Annotations.Checksum or Core.Model.Annotations.AcceptedRevisions
        );
        return content;
    }

    static void Remove(JsonNode? node, Func<string, bool> shouldRemove)
    {
        foreach (var key in (node as JsonObject)?.Select(field => field.Key).Where(shouldRemove).ToList() ?? [])
            node!.AsObject().Remove(key);
        foreach (var child in (node as JsonObject)?.Select(field => field.Value) ?? node as JsonArray ?? [])
            Remove(child, shouldRemove);
    }

    /// <summary>
    /// Returns all leaf fields except those that identify the object's owner. Changing the owner would cause the
    /// garbage collector to delete the object.
    /// </summary>
    static IEnumerable<(string Path, JsonValue Value)> Leaves(JsonNode? node, string at) =>
        node switch
        {
            JsonObject item => item.SelectMany(field =>
                Leaves(field.Value, $"{at}/{field.Key.Replace("/", "~1", StringComparison.Ordinal)}")
            ),
            JsonArray list => list.SelectMany((item, index) => Leaves(item, $"{at}/{index}")),
            JsonValue value
                when value.GetValueKind() != JsonValueKind.String
                    || !at.StartsWith("/metadata/ownerReferences", StringComparison.Ordinal) => [(at, value)],
            _ => [],
        };

    static IEnumerable<JsonNode> OtherValues(JsonValue value) =>
        value.GetValueKind() switch
        {
            JsonValueKind.Number => [(long)value + 1, (long)value - 1, (long)value + 100],
            JsonValueKind.String => AlternativeValues.Prepend($"{(string)value!}x").Select(text => (JsonNode)text),
            _ => [!(bool)value],
        };

    static JsonArray Operation(string op, string field, JsonNode? value = null) =>
        new(
            new JsonObject
            {
                ["op"] = op,
                ["path"] = field,
                ["value"] = value,
            }
        );

    /// <summary>
    /// Reads the object, or patches it if a patch is given. Returns <c>null</c> if the API server rejects the request
    /// as invalid.
    /// </summary>
    public static async Task<JsonNode?> SendAsync(ControlPlane plane, string path, JsonNode? patch = null)
    {
        using var request = new HttpRequestMessage(
            patch is null ? HttpMethod.Get : HttpMethod.Patch,
            new Uri(plane.Client.BaseUri, path)
        );
        var type = patch is JsonArray ? "application/json-patch+json" : "application/merge-patch+json";
        request.Content = patch is null ? null : new StringContent(patch.ToJsonString(), Encoding.UTF8, type);
        if (plane.Client.Credentials is { } credentials)
            await credentials.ProcessHttpRequestAsync(request, Cancellation);
        using var response = await plane.Client.HttpClient.SendAsync(request, Cancellation);
        var body = await response.Content.ReadAsStringAsync(Cancellation);
        if (response.StatusCode is HttpStatusCode.UnprocessableEntity)
            return null;
        Assert.True(response.IsSuccessStatusCode, $"{path} {patch?.ToJsonString()}: {body}");
        return JsonNode.Parse(body);
    }
}
