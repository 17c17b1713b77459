using System.Text.Json;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Tests authentication as a Kubernetes user would, with a Secret and etcdctl.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesOperator)]
public sealed class KubernetesAuthTests
{
    const string Name = "guarded";
    const string Secret = "guarded-root";

    static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clients_are_rejected_until_auth_is_enabled_and_the_root_password_follows_its_Secret()
    {
        try
        {
            await ApplyAsync();
            await WaitForAuthReasonAsync("RootSecretMissing");
            await StoreClusterFixture.UntilAsync(
                "one ready member",
                status => status.TryGetProperty("readyReplicas", out var ready) && ready.GetInt32() == 1,
                Name
            );
            var endpoint = await KubernetesDemo.ClientEndpointAsync(Name);
            await AssertAllClientsRejectedAsync(endpoint);

            await Kubectl.RunAsync("create", "secret", "generic", Secret, "--from-literal=password=first");
            await UntilReadyAsync(1);
            await AssertClientCertificateWorksAsync(endpoint);
            Assert.Contains(
                "invalid user ID or password",
                await AssertRejectedAsync(endpoint, "--user", "root:guess", "get", "greeting"),
                StringComparison.Ordinal
            );
            await AsRootAsync(endpoint, "first", "put", "greeting", "hello");

            await Kubectl.ApplyAsync(
                $$"""
                {
                  "apiVersion": "v1",
                  "kind": "Secret",
                  "metadata": {"name": "{{Secret}}", "namespace": "default"},
                  "stringData": {"password": "second"}
                }
                """
            );
            await WaitForRootLoginAsync(endpoint, "second");
            await AssertRejectedAsync(endpoint, "--user", "root:first", "get", "greeting");

            await Kubectl.RunAsync("scale", "storecluster", Name, "--replicas=3");
            await StoreClusterFixture.UntilAsync(
                "an operation in progress",
                status =>
                    status.TryGetProperty("journal", out var journal) && journal.TryGetProperty("operation", out _),
                Name
            );
            // After a failover, the new operator leader has to authenticate again.
            await StoreClusterFixture.KillOperatorAsync();
            await UntilReadyAsync(3);
            Assert.Contains(
                "hello",
                await AsRootAsync(endpoint, "second", "get", "greeting"),
                StringComparison.Ordinal
            );

            await Kubectl.RunAsync(
                "patch",
                "storecluster",
                Name,
                "--type=merge",
                "-p",
                """{"spec": {"auth": null} }"""
            );
            await StoreClusterFixture.UntilAsync(
                "authentication to be disabled",
                status => StoreClusterFixture.Reason(status, "AuthReady") is null && StoreClusterFixture.Ready(status),
                Name
            );
            Assert.Contains(
                "hello",
                (await endpoint.EtcdctlAsync(["get", "greeting"])).Succeeded().Output,
                StringComparison.Ordinal
            );
            Assert.DoesNotContain(
                $"{Name}-operator-login",
                await Kubectl.RunAsync("get", "secrets", "-o", "name"),
                StringComparison.Ordinal
            );
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storecluster", Name, "--ignore-not-found", "--timeout=60s");
            await Kubectl.RunAsync("delete", "secret", Secret, "--ignore-not-found");
        }
    }

    /// <summary>
    /// Asserts that a client is rejected even though it has a valid certificate and no NetworkPolicy blocks it. The
    /// pod's address is tested too, because the headless Service and the per-member Services route to it.
    /// </summary>
    static async Task AssertAllClientsRejectedAsync(ClientEndpoint service)
    {
        var pod = (await Kubectl.GetAsync("pod", $"{Name}-1-0")).GetProperty("status").GetProperty("podIP");
        foreach (var endpoint in new[] { service.ForPod(pod.GetString()!), service })
        {
            using var channel = GrpcChannel.ForAddress(
                endpoint.Url,
                new() { HttpHandler = endpoint.Dial(), DisposeHttpClient = true }
            );
            // Retry, because kube-proxy may not have the Service's endpoint yet.
            await Wait.ForAsync(
                () =>
                    Assert.ThrowsAsync<RpcException>(async () =>
                        await new Auth.AuthClient(channel).UserAddAsync(
                            new() { Name = "intruder" },
                            deadline: DateTime.UtcNow + WaitTimeout,
                            cancellationToken: Token
                        )
                    ),
                rejected =>
                    rejected.Status.Detail == "etcdserver: authentication is required but has not been enabled yet",
                WaitTimeout
            );
        }
    }

    /// <summary>
    /// Asserts that a client certificate works without a password, which is how kube-apiserver connects.
    /// </summary>
    static async Task AssertClientCertificateWorksAsync(ClientEndpoint endpoint)
    {
        (await endpoint.EtcdctlAsync(["put", "/registry/key", "value"])).Succeeded();
        (await endpoint.EtcdctlAsync(["compaction", "2"])).Succeeded();
        (await endpoint.EtcdctlAsync(["endpoint", "status"])).Succeeded();
        Assert.Contains(
            "permission denied",
            await AssertRejectedAsync(endpoint, "user", "list"),
            StringComparison.Ordinal
        );
    }

    static Task ApplyAsync() =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              replicas: 1
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
              auth:
                rootSecretRef: {name: {{Secret}}}
            """
        );

    static async Task WaitForAuthReasonAsync(string reason)
    {
        await StoreClusterFixture.UntilAsync(
            $"AuthReady with reason {reason}",
            status => StoreClusterFixture.Reason(status, "AuthReady") == reason,
            Name,
            within: WaitTimeout
        );
        await KubernetesBadInputTests.WaitForEventAsync("default", Name, reason);
    }

    static Task<JsonElement> UntilReadyAsync(int members) =>
        StoreClusterFixture.UntilAsync(
            $"{members} ready members with authentication enabled",
            status =>
                StoreClusterFixture.Ready(status)
                && StoreClusterFixture.Reason(status, "AuthReady") == "AuthEnabled"
                && StoreClusterFixture.Members(status).Count == members,
            Name
        );

    static async Task<string> AssertRejectedAsync(ClientEndpoint endpoint, params string[] arguments)
    {
        var result = await endpoint.EtcdctlAsync(arguments);
        Assert.NotEqual(0, result.ExitCode);
        return result.Error + result.Output;
    }

    static async Task<string> AsRootAsync(ClientEndpoint endpoint, string password, params string[] arguments) =>
        (await endpoint.EtcdctlAsync(["--user", $"root:{password}", .. arguments])).Succeeded().Output;

    static async Task WaitForRootLoginAsync(ClientEndpoint endpoint, string password)
    {
        var deadline = DateTime.UtcNow + WaitTimeout;
        while ((await endpoint.EtcdctlAsync(["--user", $"root:{password}", "get", "greeting"])).ExitCode != 0)
            Assert.True(DateTime.UtcNow < deadline, $"root cannot authenticate with the password {password}");
    }
}
