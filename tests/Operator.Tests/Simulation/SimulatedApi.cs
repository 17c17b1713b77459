using System.Collections.Specialized;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Web;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>
/// Simulates the API server for the operator's <see cref="KubeApi"/>, including resource versions and conflicts,
/// server-side apply, merge patches, the status subresource, UID preconditions and immutable fields. It responds
/// synchronously on the caller's thread.
/// </summary>
sealed class SimulatedApi(ObjectTable table, WriteLog writes) : HttpMessageHandler
{
    sealed record Route(string Plural, ObjectKey Key, string? Subresource)
    {
        /// <summary>
        /// Parses api/v1/namespaces/NS/PLURAL/NAME/SUBRESOURCE, or the equivalent path under apis/GROUP/VERSION.
        /// </summary>
        public static Route Of(Uri uri)
        {
            var parts = uri.AbsolutePath.Trim('/').Split('/');
            var rest = parts[0] == "api" ? parts[2..] : parts[3..];
            if (rest is not ["namespaces", var space, var plural, ..])
                return new Route(rest[0], new ObjectKey("", rest.ElementAtOrDefault(1) ?? ""), null);
            return new Route(
                plural,
                new ObjectKey(space, rest.ElementAtOrDefault(3) ?? ""),
                rest.ElementAtOrDefault(4)
            );
        }

        /// <summary>
        /// Returns whether the key is in the route's namespace. An empty namespace matches all namespaces.
        /// </summary>
        public bool IsIn(ObjectKey key) => Key.Namespace.Length == 0 || Key.Namespace == key.Namespace;
    }

    sealed class Rejection(HttpStatusCode code, string reason, string message) : Exception(message)
    {
        public HttpStatusCode Code => code;
        public string Reason => reason;
    }

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        RecordedCalls.Add(request);
        try
        {
            var response = Respond(request, Route.Of(request.RequestUri!));
            return Task.FromResult(Respond(HttpStatusCode.OK, response));
        }
        catch (Rejection rejection)
        {
            return Task.FromResult(
                Respond(
                    rejection.Code,
                    new JsonObject
                    {
                        ["kind"] = "Status",
                        ["apiVersion"] = "v1",
                        ["status"] = "Failure",
                        ["reason"] = rejection.Reason,
                        ["message"] = rejection.Message,
                        ["code"] = (int)rejection.Code,
                    }
                )
            );
        }
    }

    JsonObject Respond(HttpRequestMessage request, Route route)
    {
        if (table.Unknown.Contains(route.Plural))
            throw new Rejection(
                HttpStatusCode.NotFound,
                "NotFound",
                "the server could not find the requested resource"
            );
        if (table.Forbidden.Contains($"{request.Method} {route.Plural}"))
            throw new Rejection(
                HttpStatusCode.Forbidden,
                "Forbidden",
                $"{route.Plural} is forbidden: the operator cannot {request.Method} it"
            );
        if (table.Failing.Contains($"{request.Method} {route.Plural}"))
            throw new Rejection(
                HttpStatusCode.InternalServerError,
                "InternalError",
                "Internal error occurred: failed calling webhook \"pods.example\": connection refused"
            );
        if (request.Method == HttpMethod.Get)
            table.Reads[route.Plural] = table.Reads.GetValueOrDefault(route.Plural) + 1;
        if (request.Method == HttpMethod.Get)
            return route.Key.Name.Length > 0
                ? Find(route)
                : List(route, HttpUtility.ParseQueryString(request.RequestUri!.Query));
        var isDryRun = request.RequestUri!.Query.Contains("dryRun=All", StringComparison.Ordinal);
        var content = JsonNode.Parse(request.Content!.ReadAsStringAsync().GetAwaiter().GetResult())!;
        var body = content as JsonObject ?? FromJsonPatch(content.AsArray());
        var description =
            $"{request.Method}"
            + $" {route.Plural}/{route.Key.Name}{(route.Subresource is null ? "" : "/" + route.Subresource)}";
        if (isDryRun)
            return DryRun(route, body);
        return writes.Write(description, () => request.Method.Method switch
            {
                "POST" => Create(route, body),
                "PUT" => Replace(route, body),
                "PATCH" when content is JsonArray && route.Subresource == "status" => Replace(route, body),
                "PATCH" when request.Content.Headers.ContentType!.MediaType == "application/apply-patch+yaml" => Apply(
                    route,
                    body
                ),
                "PATCH" => MergePatch(route, body),
                "DELETE" => Delete(route, body),
                _ => throw new Rejection(HttpStatusCode.MethodNotAllowed, "MethodNotAllowed", description),
            });
    }

    /// <summary>Returns the fields that a JSON patch adds.</summary>
    static JsonObject FromJsonPatch(JsonArray operations)
    {
        var added = new JsonObject();
        foreach (var operation in operations)
        {
            var path = ((string)operation!["path"]!).Split('/')[1..];
            var parent = path[..^1].Aggregate((JsonNode)added, (node, name) => node[name] ??= new JsonObject());
            parent[path[^1]] = operation["value"]!.DeepClone();
        }

        return added;
    }

    JsonObject Find(Route route) =>
        table.Get(route.Plural, route.Key)
        ?? throw new Rejection(HttpStatusCode.NotFound, "NotFound", $"{route.Plural} \"{route.Key.Name}\" not found");

    /// <summary>
    /// Returns one page of a list, starting after the last name of the previous page. A watch from the first page's
    /// version reports any changes made in the meantime.
    /// </summary>
    JsonObject List(Route route, NameValueCollection query)
    {
        var wanted = (query["labelSelector"] ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('='))
            .ToList();
        var fields = (query["fieldSelector"] ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('='))
            .ToList();
        bool Selected(JsonObject item) =>
            wanted.All(pair => (string?)item["metadata"]!["labels"]?[pair[0]] == pair[1])
            && fields.All(pair =>
                (string?)pair[0].Split('.').Aggregate((JsonNode?)item, (node, name) => node?[name]) == pair[1]
            );
        var (version, after) = query["continue"]?.Split(' ') is [var first, var last]
            ? (first, last)
            : ($"{table.Version}", "");
        var left = table
            .List(route.Plural)
            .Where(item =>
                route.IsIn(ObjectTable.KeyOf(item))
                && Selected(item)
                && string.CompareOrdinal($"{ObjectTable.KeyOf(item)}", after) > 0
            )
            .ToList();
        var page = left.Take(int.Parse(query["limit"] ?? "500", CultureInfo.InvariantCulture)).ToList();
        var metadata = new JsonObject { ["resourceVersion"] = version };
        if (page.Count < left.Count)
            metadata["continue"] = $"{version} {ObjectTable.KeyOf(page[^1])}";
        return new JsonObject
        {
            ["metadata"] = metadata,
            ["items"] = new JsonArray([.. page.Select(item => item.DeepClone())]),
        };
    }

    JsonObject Create(Route route, JsonObject body)
    {
        var key = ObjectTable.KeyOf(body);
        if (table.Get(route.Plural, key) is not null)
            throw new Rejection(
                HttpStatusCode.Conflict,
                "AlreadyExists",
                $"{route.Plural} \"{key.Name}\" already exists"
            );
        return table.Create(route.Plural, Defaults.Fill(route.Plural, body));
    }

    JsonObject DryRun(Route route, JsonObject pod)
    {
        var key = ObjectTable.KeyOf(pod);
        if (route.Plural == "persistentvolumeclaims" && table.OverQuota(key.Name) is { } quotaError)
            throw new Rejection(HttpStatusCode.Forbidden, "Forbidden", quotaError);
        if (SimulatedPods.Rejection(key.Name, pod["spec"]!.AsObject()) is { } validationError)
            throw new Rejection(HttpStatusCode.UnprocessableEntity, "Invalid", validationError);
        return table.Get(route.Plural, key) is null
            ? pod
            : throw new Rejection(HttpStatusCode.Conflict, "AlreadyExists", $"pods \"{key.Name}\" already exists");
    }

    JsonObject Replace(Route route, JsonObject body)
    {
        var existing = Find(route);
        if (
            (string?)body["metadata"]!["resourceVersion"] is { } expectedVersion
            && expectedVersion != (string)existing["metadata"]!["resourceVersion"]!
        )
            throw new Rejection(
                HttpStatusCode.Conflict,
                "Conflict",
                "the object has been modified; please apply your changes to the latest version and try again"
            );
        if ((string?)body["metadata"]!["uid"] is { } uid && uid != (string)existing["metadata"]!["uid"]!)
            throw new Rejection(HttpStatusCode.Conflict, "Conflict", "Precondition failed: UID");
        if (route.Subresource == "status")
            CrdAdmission.AssertStatusIsValid((string)existing["kind"]!, body["status"]!);
        var next = (JsonObject)(route.Subresource == "status" ? existing : body).DeepClone();
        next["status"] = (route.Subresource == "status" ? body : existing)["status"]?.DeepClone();
        return table.Put(route.Plural, next);
    }

    JsonObject Apply(Route route, JsonObject body)
    {
        var path = $"{route.Plural}/{route.Key}";
        if (table.Get(route.Plural, route.Key) is not { } existing)
        {
            table.Applied[path] = body;
            return table.Create(route.Plural, Defaults.Fill(route.Plural, body));
        }

        var before = table.Applied.GetValueOrDefault(path);
        var merged = ServerSideApply.Merge(existing, body, before);
        if (Defaults.ChangesImmutable(route.Plural, existing, merged) is { } field)
            throw new Rejection(
                HttpStatusCode.UnprocessableEntity,
                "Invalid",
                $"{route.Plural} \"{route.Key.Name}\" is invalid: {field}: Forbidden: field is immutable"
            );
        table.Applied[path] = body;
        table.Webhook?.Invoke(route.Plural, merged);
        return table.Put(route.Plural, WithUpdateTime(existing, Defaults.Fill(route.Plural, merged)));
    }

    JsonObject MergePatch(Route route, JsonObject patch)
    {
        var existing = Find(route);
        if (
            (string?)patch["metadata"]?["resourceVersion"] is { } expectedVersion
            && expectedVersion != (string)existing["metadata"]!["resourceVersion"]!
        )
            throw new Rejection(
                HttpStatusCode.Conflict,
                "Conflict",
                "the object has been modified; please apply your changes to the latest version and try again"
            );
        if ((string?)patch["metadata"]?["uid"] is { } uid && uid != (string)existing["metadata"]!["uid"]!)
            throw new Rejection(HttpStatusCode.Conflict, "Conflict", "Precondition failed: UID");
        var merged = (JsonObject)existing.DeepClone();
        Patch(merged, patch);
        table.Webhook?.Invoke(route.Plural, merged);
        var stored = table.Put(route.Plural, WithUpdateTime(existing, Defaults.Fill(route.Plural, merged)));
        if (existing["metadata"]!["finalizers"] is not null && merged["metadata"]!["deletionTimestamp"] is not null)
            table.Delete(route.Plural, route.Key);
        return stored;
    }

    /// <summary>
    /// Records the time of a StatefulSet spec change in managedFields. No other managedFields data is simulated.
    /// </summary>
    JsonObject WithUpdateTime(JsonObject before, JsonObject after)
    {
        if ((string?)after["kind"] == "StatefulSet" && !JsonNode.DeepEquals(before["spec"], after["spec"]))
            after["metadata"]!["managedFields"] = new JsonArray(
                new JsonObject { ["manager"] = Names.FieldManager, ["time"] = table.Now }
            );
        return after;
    }

    static void Patch(JsonObject live, JsonObject patch)
    {
        foreach (var (name, value) in patch)
        {
            if (value is null)
                live.Remove(name);
            else if (value is JsonObject nested && live[name] is JsonObject existing)
                Patch(existing, nested);
            else
                live[name] = value.DeepClone();
        }
    }

    JsonObject Delete(Route route, JsonObject options)
    {
        var existing = Find(route);
        if ((string?)options["preconditions"]?["uid"] is { } uid && uid != (string)existing["metadata"]!["uid"]!)
            throw new Rejection(
                HttpStatusCode.Conflict,
                "Conflict",
                "Precondition failed: UID in precondition differs"
            );
        if (
            (string?)options["preconditions"]?["resourceVersion"] is { } version
            && version != (string)existing["metadata"]!["resourceVersion"]!
        )
            throw new Rejection(HttpStatusCode.Conflict, "Conflict", "Precondition failed: ResourceVersion differs");
        // With a grace period of zero, the pod object is removed immediately, regardless of the kubelet.
        if (route.Plural == "pods" && (int?)options["gracePeriodSeconds"] == 0)
            table.Remove(route.Plural, route.Key);
        else
            table.Delete(route.Plural, route.Key);
        return new JsonObject
        {
            ["kind"] = "Status",
            ["apiVersion"] = "v1",
            ["status"] = "Success",
        };
    }

    static HttpResponseMessage Respond(HttpStatusCode code, JsonObject body) =>
        new(code) { Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json") };
}

/// <summary>
/// Simulates the defaults that Kubernetes adds and the fields that it treats as immutable. Both can cause endless
/// reconcile loops in an operator that does not account for them.
/// </summary>
static class Defaults
{
    static readonly HashSet<string> MutableFields =
    [
        "replicas",
        "template",
        "updateStrategy",
        "minReadySeconds",
        "persistentVolumeClaimRetentionPolicy",
        "ordinals",
    ];

    public static JsonObject Fill(string plural, JsonObject item)
    {
        var filled = (JsonObject)item.DeepClone();
        if (plural == "statefulsets")
        {
            SimulatedPods.Fill(filled["spec"]!["template"]!["spec"]!.AsObject());
        }
        else if (plural == "services")
        {
            filled["spec"]!.AsObject().TryAdd("sessionAffinity", "None");
            filled["spec"]!.AsObject().TryAdd("clusterIP", "10.96.0.7");
        }

        return filled;
    }

    public static string? ChangesImmutable(string plural, JsonObject before, JsonObject after)
    {
        if (plural != "statefulsets")
            return null;
        var (old, next) = (before["spec"]!.AsObject(), after["spec"]!.AsObject());
        return
            old.Select(field => field.Key)
                .Union(next.Select(field => field.Key))
                .FirstOrDefault(name => !MutableFields.Contains(name) && !JsonNode.DeepEquals(old[name], next[name]))
                is { } changed
            ? $"spec.{changed}"
            : null;
    }
}
