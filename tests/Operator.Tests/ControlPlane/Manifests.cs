using System.Net;
using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Sends custom resources to the API server as plain JSON, as kubectl and Helm do.</summary>
sealed class Manifests(ControlPlane plane, string @namespace)
{
    /// <summary>The field manager of <see cref="ApplyAsync"/>.</summary>
    public const string User = "user";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static JsonObject Of(string kind, string name, JsonNode spec) =>
        new()
        {
            ["apiVersion"] = StoreCluster.ApiVersionText,
            ["kind"] = kind,
            ["metadata"] = new JsonObject { ["name"] = name },
            ["spec"] = spec.DeepClone(),
        };

    /// <summary>
    /// Applies the manifest with server-side apply. Conflicts are not forced, so a conflict with the operator fails the
    /// test.
    /// </summary>
    /// <returns><c>null</c> if the manifest is accepted, and otherwise the validation error.</returns>
    public async Task<string?> ApplyAsync(JsonObject manifest, bool dryRun = false)
    {
        var query = $"?fieldManager={User}&fieldValidation=Strict{(dryRun ? "&dryRun=All" : "")}";
        var (code, response) = await SendAsync(HttpMethod.Patch, manifest, query, manifest, "apply-patch+yaml");
        if (code is HttpStatusCode.OK or HttpStatusCode.Created)
            return null;
        Assert.True(IsInvalid(code, response), $"{code}: {response["message"]}\n{manifest.ToJsonString()}");
        return (string)response["message"]!;
    }

    public async Task<JsonObject> GetAsync(JsonObject manifest) =>
        Succeeded(await SendAsync(HttpMethod.Get, manifest, ""));

    public async Task DeleteAsync(JsonObject manifest) => Succeeded(await SendAsync(HttpMethod.Delete, manifest, ""));

    public async Task PatchStatusAsync(JsonObject manifest, JsonNode status)
    {
        var patch = new JsonObject { ["status"] = status.DeepClone() };
        Succeeded(await SendAsync(HttpMethod.Patch, manifest, "/status?fieldManager=other", patch, "merge-patch+json"));
    }

    /// <summary>
    /// Waits until the operator has written a status for the current generation, and returns the stored object.
    /// </summary>
    public async Task<JsonObject> ReconciledAsync(JsonObject manifest, OperatorProcess process)
    {
        JsonObject stored = [];
        await Wait.UntilAsync(
            async () => IsReconciled(stored = await GetAsync(manifest)) ? null : $"{stored}\n{process.Log}",
            TimeSpan.FromSeconds(60),
            "the operator writes the status"
        );
        return stored;
    }

    /// <summary>Asserts that the stored spec of a StoreCluster is the manifest plus defaults.</summary>
    public static void AssertStoredSpec(JsonObject manifest, JsonObject stored)
    {
        var (expected, actual) = (CrdAdmission.WithDefaults(manifest["spec"]!.AsObject()), stored["spec"]!);
        Assert.True(
            JsonNode.DeepEquals(WithoutEmpty(expected), WithoutEmpty(actual)),
            $"expected {expected.ToJsonString()}\nstored {actual.ToJsonString()}"
        );
    }

    /// <summary>Asserts that field managers other than the user own only status fields.</summary>
    public static void AssertOnlyUserOwnsSpec(JsonObject stored, string user = User)
    {
        var others = stored["metadata"]!["managedFields"]!.AsArray().Where(entry => (string?)entry!["manager"] != user);
        Assert.NotEmpty(others);
        Assert.All(others, entry =>
        {
            Assert.Equal("status", (string?)entry!["subresource"]);
            Assert.Equal(["f:status"], entry["fieldsV1"]!.AsObject().Select(field => field.Key));
        });
    }

    /// <summary>Removes empty objects and lists, because server-side apply stores them as null or omits them.</summary>
    static JsonNode? WithoutEmpty(JsonNode? node) =>
        node switch
        {
            JsonObject fields => fields
                .Select(field => KeyValuePair.Create(field.Key, WithoutEmpty(field.Value)))
                .Where(field => field.Value is not null)
                .ToList()
                is { Count: > 0 } kept
                ? new JsonObject(kept)
                : null,
            JsonArray items => items.Count > 0 ? new JsonArray([.. items.Select(WithoutEmpty)]) : null,
            _ => node?.DeepClone(),
        };

    /// <summary>
    /// Returns whether the response is a validation error. If a manifest violates a list type in the schema, the API
    /// server reports an internal error, which also counts as a validation error here.
    /// </summary>
    static bool IsInvalid(HttpStatusCode code, JsonObject response) =>
        code == HttpStatusCode.UnprocessableEntity
        || ((string)response["message"]!).StartsWith("failed to create typed patch object", StringComparison.Ordinal);

    static bool IsReconciled(JsonObject stored) =>
        stored["status"]?["observedGeneration"] is { } observed
            ? (long)observed == (long)stored["metadata"]!["generation"]!
            : stored["status"]?["phase"] is not null;

    static JsonObject Succeeded((HttpStatusCode Code, JsonObject Body) response)
    {
        Assert.True(response.Code == HttpStatusCode.OK, response.Body.ToJsonString());
        return response.Body;
    }

    async Task<(HttpStatusCode Code, JsonObject Body)> SendAsync(
        HttpMethod method,
        JsonObject manifest,
        string suffix,
        JsonNode? body = null,
        string? type = null
    )
    {
        var plural = ((string)manifest["kind"]!).ToLowerInvariant() + "s";
        var path = $"apis/{manifest["apiVersion"]}/namespaces/{@namespace}/{plural}/{manifest["metadata"]!["name"]}";
        using var request = new HttpRequestMessage(method, new Uri(plane.Client.BaseUri, path + suffix));
        if (body is not null)
            request.Content = new StringContent(body.ToJsonString(), null, $"application/{type}");
        if (plane.Client.Credentials is { } credentials)
            await credentials.ProcessHttpRequestAsync(request, Cancellation);
        using var response = await plane.Client.HttpClient.SendAsync(request, Cancellation);
        return (
            response.StatusCode,
            JsonNode.Parse(await response.Content.ReadAsStringAsync(Cancellation))!.AsObject()
        );
    }
}
