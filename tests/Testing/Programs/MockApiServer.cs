using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Testing;

/// <summary>
/// Serves the requests of a restore for Namespaces and ConfigMaps, which it stores in a member as JSON. It has no
/// controllers, so a test writes the effects of a deletion itself.
/// </summary>
public sealed class MockApiServer : IAsyncDisposable
{
    const string Discovery = """
        {"resources":[
          {"name":"namespaces","singularName":"namespace","kind":"Namespace","namespaced":false},
          {"name":"configmaps","singularName":"configmap","kind":"ConfigMap","namespaced":true}]}
        """;

    readonly HttpListener listener = new();
    readonly KV.KVClient kv;
    readonly Task serving;

    MockApiServer(MemberProcess member)
    {
        kv = new(member.Channel);
        var url = $"http://127.0.0.1:{Ports.Allocate()}/";
        Kubeconfig = Path.Combine(member.DirectoryPath, "kubeconfig");
        File.WriteAllText(
            Kubeconfig,
            $$$"""
            current-context: mock
            contexts: [{name: mock, context: {cluster: mock, user: mock}}]
            clusters: [{name: mock, cluster: {server: "{{{url}}}", insecure-skip-tls-verify: true}}]
            users: [{name: mock, user: {token: mock}}]
            """
        );
        listener.Prefixes.Add(url);
        listener.Start();
        serving = ServeAsync();
    }

    public string Kubeconfig { get; }

    public static async Task<MockApiServer> StartAsync(MemberProcess member)
    {
        var server = new MockApiServer(member);
        await server.PutAsync("namespaces/kube-system");
        return server;
    }

    /// <summary>Stores an object, and returns the revision.</summary>
    /// <param name="key">The key after /registry/, such as configmaps/shop/a.</param>
    /// <param name="fields">The object as JSON, without its type and name.</param>
    public Task<long> PutAsync(string key, string fields = "{}")
    {
        var (body, parts) = (JsonNode.Parse(fields)!, key.Split('/'));
        var metadata = body["metadata"] ??= new JsonObject();
        body["apiVersion"] = "v1";
        body["kind"] = parts[0] == "namespaces" ? "Namespace" : "ConfigMap";
        metadata["name"] = parts[^1];
        metadata["uid"] = key;
        if (parts is [_, var space, _])
            metadata["namespace"] = space;
        return WriteAsync(key, body);
    }

    /// <summary>Deletes the objects whose keys start with a text, and returns the revision.</summary>
    public async Task<long> DeleteAsync(string start) =>
        (await kv.DeleteRangeAsync(new() { Key = KeyOf(start), RangeEnd = KeyOf(start + "~") })).Header.Revision;

    public async Task<JsonNode?> GetAsync(string key)
    {
        if ((await kv.RangeAsync(new() { Key = KeyOf(key) })).Kvs is not [var stored])
            return null;
        var body = JsonNode.Parse(stored.Value.Span)!;
        body["metadata"]!["resourceVersion"] = $"{stored.ModRevision}";
        return body;
    }

    public async ValueTask DisposeAsync()
    {
        listener.Close();
        await serving;
    }

    static ByteString KeyOf(string key) => ByteString.CopyFromUtf8("/registry/" + key);

    async Task<long> WriteAsync(string key, JsonNode body)
    {
        body["metadata"]!.AsObject().Remove("resourceVersion");
        var request = new PutRequest { Key = KeyOf(key), Value = ByteString.CopyFromUtf8(body.ToJsonString()) };
        return (await kv.PutAsync(request)).Header.Revision;
    }

    async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                var http = await listener.GetContextAsync();
                var (status, body) = await RespondAsync(http.Request);
                http.Response.StatusCode = (int)status;
                http.Response.Close(Encoding.UTF8.GetBytes(body?.ToJsonString() ?? "{}"), willBlock: false);
            }
        }
        catch (Exception exception) when (exception is HttpListenerException or ObjectDisposedException)
        {
            // The test has ended.
        }
    }

    async Task<(HttpStatusCode, JsonNode?)> RespondAsync(HttpListenerRequest request)
    {
        var body = request.HasEntityBody ? await JsonNode.ParseAsync(request.InputStream) : null;
        var name = body?["metadata"]?["name"];
        return request.Url!.AbsolutePath.Split('/')[1..] switch
        {
            ["apis"] => (HttpStatusCode.OK, null),
            ["api", "v1"] => (HttpStatusCode.OK, JsonNode.Parse(Discovery)),
            ["api", "v1", "namespaces"] when body is null => (HttpStatusCode.OK, await ListAnchorAsync()),
            ["api", "v1", "namespaces"] => await CreateAsync($"namespaces/{name}", body),
            ["api", "v1", "namespaces", var space] => await UpdateAsync(
                $"namespaces/{space}",
                request.HttpMethod,
                body
            ),
            ["api", "v1", "namespaces", var space, var type] => await CreateAsync($"{type}/{space}/{name}", body!),
            ["api", "v1", "namespaces", var space, var type, var one] => await UpdateAsync(
                $"{type}/{space}/{one}",
                request.HttpMethod,
                body
            ),
            _ => (HttpStatusCode.NotFound, null),
        };
    }

    async Task<JsonNode> ListAnchorAsync() =>
        new JsonObject
        {
            ["items"] = new JsonArray(await GetAsync("namespaces/kube-system")),
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = $"{(await kv.RangeAsync(new() { Key = KeyOf("") })).Header.Revision}",
            },
        };

    async Task<(HttpStatusCode, JsonNode?)> CreateAsync(string key, JsonNode body)
    {
        if (await GetAsync(key) is not null)
            return (HttpStatusCode.Conflict, new JsonObject { ["reason"] = "AlreadyExists" });
        body["metadata"]!["uid"] = $"{Guid.NewGuid()}";
        await WriteAsync(key, body);
        return (HttpStatusCode.Created, body);
    }

    /// <summary>As in Kubernetes, a replacement makes its writer a field manager. Only metadata is patched.</summary>
    async Task<(HttpStatusCode, JsonNode?)> UpdateAsync(string key, string method, JsonNode? body)
    {
        if (await GetAsync(key) is not { } live)
            return (HttpStatusCode.NotFound, null);
        if (body is null)
            return (HttpStatusCode.OK, live);
        if (method == "PUT")
        {
            live = body;
            live["metadata"]!["managedFields"] = new JsonArray(new JsonObject { ["manager"] = "store-restore" });
        }
        else
            foreach (var (field, value) in body["metadata"]!.AsObject())
                live["metadata"]![field] = value?.DeepClone();
        await WriteAsync(key, live);
        return (HttpStatusCode.OK, live);
    }
}
