using System.Text.Json;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Authentication as a user of Kubernetes has it: a Secret, and etcdctl.</summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesAuthTests(KubernetesDemo demo)
{
    const string Name = "guarded";
    const string Secret = "guarded-root";

    static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_client_is_served_without_authentication_and_root_follows_its_Secret()
    {
        demo.RequireKubernetes();
        try
        {
            await ApplyAsync();
            await SaysAsync("RootSecretMissing");
            await OperatedCluster.UntilAsync(
                "voter that serves",
                status => status.TryGetProperty("readyReplicas", out var ready) && ready.GetInt32() == 1,
                Name
            );
            var endpoint = await demo.ClientEndpointAsync(Name);
            await RejectsEveryClientAsync(endpoint);

            await Kubectl.RunAsync("create", "secret", "generic", Secret, "--from-literal=password=first");
            await UntilReadyAsync(1);
            await ClientCertificateWorksAsync(endpoint);
            Assert.Contains(
                "invalid user ID or password",
                await RefusedAsync(endpoint, "--user", "root:guess", "get", "greeting"),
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
            await LetInAsync(endpoint, "second");
            await RefusedAsync(endpoint, "--user", "root:first", "get", "greeting");

            await Kubectl.RunAsync("scale", "storecluster", Name, "--replicas=3");
            await OperatedCluster.UntilAsync(
                "operation under way",
                status =>
                    status.TryGetProperty("journal", out var journal) && journal.TryGetProperty("operation", out _),
                Name
            );
            // The next one has to log in anew.
            await OperatedCluster.KillOperatorAsync();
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
            await OperatedCluster.UntilAsync(
                "end of authentication",
                status => OperatedCluster.Reason(status, "AuthReady") is null && OperatedCluster.Ready(status),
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

    /// <summary>The client has a valid certificate, and no NetworkPolicy is in its way. The headless Service and
    /// per-member Services lead to the pod's address too.</summary>
    static async Task RejectsEveryClientAsync(ClientEndpoint service)
    {
        var pod = (await Kubectl.GetAsync("pod", $"{Name}-1-0")).GetProperty("status").GetProperty("podIP");
        foreach (var endpoint in new[] { service.AtPod(pod.GetString()!), service })
        {
            using var channel = GrpcChannel.ForAddress(
                endpoint.Url,
                new() { HttpHandler = endpoint.Dial(), DisposeHttpClient = true }
            );
            // kube-proxy may not have the Service's endpoint yet.
            for (var deadline = DateTime.UtcNow + Soon; ; await Task.Delay(200, Token))
            {
                var rejected = await Assert.ThrowsAsync<RpcException>(async () =>
                    await new Auth.AuthClient(channel).UserAddAsync(
                        new() { Name = "intruder" },
                        deadline: deadline,
                        cancellationToken: Token
                    )
                );
                if (rejected.Status.Detail == "etcdserver: authentication is required, and is not enabled yet")
                    break;
                Assert.True(DateTime.UtcNow < deadline, $"{endpoint.Url}: {rejected.Status}");
            }
        }
    }

    /// <summary>Without a password, as kube-apiserver uses it.</summary>
    static async Task ClientCertificateWorksAsync(ClientEndpoint endpoint)
    {
        (await endpoint.EtcdctlAsync(["put", "/registry/key", "value"])).Succeeded();
        (await endpoint.EtcdctlAsync(["compaction", "2"])).Succeeded();
        (await endpoint.EtcdctlAsync(["endpoint", "status"])).Succeeded();
        Assert.Contains("permission denied", await RefusedAsync(endpoint, "user", "list"), StringComparison.Ordinal);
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

    static async Task SaysAsync(string reason)
    {
        await OperatedCluster.UntilAsync(
            $"AuthReady for {reason}",
            status => OperatedCluster.Reason(status, "AuthReady") == reason,
            Name,
            within: Soon
        );
        await KubernetesBadInputTests.HasEventAsync("default", Name, reason);
    }

    static Task<JsonElement> UntilReadyAsync(int members) =>
        OperatedCluster.UntilAsync(
            $"{members} members that serve and ask who calls",
            status =>
                OperatedCluster.Ready(status)
                && OperatedCluster.Reason(status, "AuthReady") == "AuthEnabled"
                && OperatedCluster.Members(status).Count == members,
            Name
        );

    static async Task<string> RefusedAsync(ClientEndpoint endpoint, params string[] arguments)
    {
        var result = await endpoint.EtcdctlAsync(arguments);
        Assert.NotEqual(0, result.ExitCode);
        return result.Error + result.Output;
    }

    static async Task<string> AsRootAsync(ClientEndpoint endpoint, string password, params string[] arguments) =>
        (await endpoint.EtcdctlAsync(["--user", $"root:{password}", .. arguments])).Succeeded().Output;

    static async Task LetInAsync(ClientEndpoint endpoint, string password)
    {
        var deadline = DateTime.UtcNow + Soon;
        while ((await endpoint.EtcdctlAsync(["--user", $"root:{password}", "get", "greeting"])).ExitCode != 0)
            Assert.True(DateTime.UtcNow < deadline, $"root is not let in with the password {password}");
    }
}
