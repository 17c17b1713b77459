using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Runs a real kube-apiserver, without nodes or controllers, on a member that is above its state limit.
/// </summary>
[Soak(Shard.Memory)]
public sealed class FullKubernetesTests
{
    const string ConfigMaps = "api/v1/namespaces/default/configmaps";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_API_server_keeps_compacting_and_recovers_automatically_once_objects_are_deleted()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        var store = cluster[0];
        store.Start(LongKeys.LargeBudget);
        await store.WaitUntilReadyAsync(Token);
        var (port, token) = (Ports.Allocate(), RandomNumberGenerator.GetHexString(32));
        using var server = StartApiServer(store, port, token);
        using var api = Connect(port, token);
        await Wait.ForAsync(
            () => SendAsync(api, HttpMethod.Post, ConfigMaps, """{"metadata":{"name":"held","finalizers":["a/b"]}}"""),
            status => status == HttpStatusCode.Created,
            isTransient: failure => failure is HttpRequestException
        );
        Assert.Equal(HttpStatusCode.Created, await CreateAsync(api, "ordinary"));
        // The names of objects are too short to fill the state quickly.
        var kv = new KV.KVClient(store.Channel);
        await LongKeys.WriteAsync(kv, amount: 1.3);

        await store.StopAsync();
        store.Start(LongKeys.SmallBudget);
        await store.WaitUntilReadyAsync(Token);

        var full = (await store.StatusAsync(Token)).Header.Revision;
        await Wait.UntilAsync(async () => await store.MetricAsync("etcd_debugging_mvcc_compact_revision") > full);
        await Wait.UntilAsync(async () => await MasterLeaseRevisionAsync(store) > full);
        Assert.NotEqual(HttpStatusCode.Created, await CreateAsync(api, "rejected"));
        Assert.Equal(1, await store.MetricAsync("storecluster_memory_state_full"));
        Assert.Equal(HttpStatusCode.OK, await SendAsync(api, HttpMethod.Delete, $"{ConfigMaps}/held"));
        const string RemoveFinalizers = """{"metadata":{"finalizers":null}}""";
        Assert.Equal(HttpStatusCode.OK, await SendAsync(api, HttpMethod.Patch, $"{ConfigMaps}/held", RemoveFinalizers));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(api, HttpMethod.Get, $"{ConfigMaps}/held"));
        Assert.Equal(HttpStatusCode.OK, await SendAsync(api, HttpMethod.Delete, ConfigMaps));
        await kv.DeleteRangeAsync(Operations.DeletePrefix("long").RequestDeleteRange, cancellationToken: Token);

        await Wait.ForAsync(() => CreateAsync(api, "recovered"), status => status == HttpStatusCode.Created);
        Assert.Equal(0, await store.MetricAsync("storecluster_memory_state_full"));
    }

    /// <summary>The API server rewrites this key with a new lease every ten seconds.</summary>
    static async Task<long> MasterLeaseRevisionAsync(MemberProcess store)
    {
        var range = Operations.Prefix("/registry/masterleases/");
        var found = await new KV.KVClient(store.Channel).RangeAsync(range, cancellationToken: Token);
        return found.Kvs.FirstOrDefault()?.ModRevision ?? 0;
    }

    static Task<HttpStatusCode> CreateAsync(HttpClient api, string name) =>
        SendAsync(api, HttpMethod.Post, ConfigMaps, $$"""{"metadata": {"name": "{{name}}"} }""");

    static async Task<HttpStatusCode> SendAsync(HttpClient api, HttpMethod method, string path, string? json = null)
    {
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        using var request = new HttpRequestMessage(method, path);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, type);
        using var response = await api.SendAsync(request, Token);
        return response.StatusCode;
    }

    static HttpClient Connect(int port, string token)
    {
#pragma warning disable MA0039 // The API server generates a self-signed serving certificate.
        var handler = new HttpClientHandler
        {
            ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
            UseProxy = false,
        };
#pragma warning restore MA0039
        var api = new HttpClient(handler) { BaseAddress = new($"https://127.0.0.1:{port}") };
        api.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return api;
    }

    static LoggedProcess StartApiServer(MemberProcess store, int port, string token)
    {
        var programs = Shell.Run(Path.Combine(LocalKubernetes.Scripts, "get")).Succeeded().Output.Trim();
        var (key, tokens) = (Path.Combine(store.DirectoryPath, "key"), Path.Combine(store.DirectoryPath, "tokens"));
        using var signing = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        File.WriteAllText(key, signing.ExportECPrivateKeyPem());
        File.WriteAllText(tokens, $"{token},admin,admin,system:masters");
        string[] flags =
        [
            $"--etcd-servers={store.ClientUrl}",
            "--etcd-compaction-interval=1s",
            "--bind-address=127.0.0.1",
            // The address is only stored. The API server rejects a loopback address here.
            "--advertise-address=192.0.2.1",
            $"--secure-port={port}",
            $"--cert-dir={store.DirectoryPath}",
            $"--token-auth-file={tokens}",
            "--service-account-issuer=https://kubernetes.default.svc",
            $"--service-account-key-file={key}",
            $"--service-account-signing-key-file={key}",
        ];
        return new LoggedProcess(
            "kube-apiserver",
            new ProcessStartInfo(Path.Combine(programs, "kube-apiserver"), flags)
        );
    }
}
