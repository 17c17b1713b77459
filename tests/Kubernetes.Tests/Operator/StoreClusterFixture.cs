using System.Diagnostics;
using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// A StoreCluster with three small members and a writing client, shared by all tests of a class. Each test starts with
/// three ready members, and all three must be ready again when the test finishes.
/// </summary>
public sealed class StoreClusterFixture : IAsyncLifetime
{
    public const string Name = "busy";
    const string OperatorNamespace = "store-system";

    static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(4);

    static readonly CompanyCertificates Certificates = new(Name);

    WritingClient? client;

    /// <summary>The time from <c>kubectl apply</c> until the cluster was Ready.</summary>
    public TimeSpan TimeToReady { get; private set; }

    internal WritingClient Client => client ?? throw new InvalidOperationException("requires a Kubernetes cluster");

    public async ValueTask InitializeAsync()
    {
        await Certificates.ProvideAsync();
        var applied = Stopwatch.StartNew();
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              replicas: 3
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete, whenScaled: Delete} }
              tls: {{Certificates.Spec}}
              update: {minReadySeconds: 1, memberTimeoutSeconds: 30}
              healing: {nodeLostAfterSeconds: 10}
            """
        );
        await UntilAsync("three ready members", Ready);
        TimeToReady = applied.Elapsed;
        client = new WritingClient(await KubernetesDemo.ClientEndpointAsync(Name));
    }

    public async ValueTask DisposeAsync()
    {
        if (client is null)
            return;
        await client.DisposeAsync();
        await Kubectl.RunAsync("delete", "storecluster", Name, "--timeout=60s");
        await Certificates.DeleteAsync();
    }

    /// <summary>
    /// Waits for three ready members, runs the change while the client writes, and asserts that no acknowledged write
    /// was lost.
    /// </summary>
    public async Task RunUnderWriteLoadAsync(ITestOutputHelper output, Func<Task> change)
    {
        await UntilAsync("three ready members", status => IsReadyWith(status, 3));
        Client.TakeLongestStall();
        var written = Client.Acknowledged;
        var stopwatch = Stopwatch.StartNew();
        await change();
        output.WriteLine(
            $"{stopwatch.Elapsed.TotalSeconds:0.0} s, {Client.Acknowledged - written} writes acknowledged, longest"
                + $" pause {Client.TakeLongestStall().TotalMilliseconds:0} ms"
        );
        await Client.AssertNoWritesLostAsync();
    }

    public static Task PatchAsync(string spec, string name = Name) =>
        Kubectl.RunAsync("patch", "storecluster", name, "--type=merge", "-p", $$"""{"spec": {{spec}} }""");

    /// <summary>Returns one field of each member's pod.</summary>
    public static async Task<string[]> PodsAsync(string field, string name = Name)
    {
        string[] members = ["-l", $"storecluster.io/cluster={name}"];
        var response = await Kubectl.RunAsync(["get", "pods", .. members, "-o", $"jsonpath={{.items[*].{field}}}"]);
        return response.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>Returns the status if it reflects the current generation, and otherwise an empty object.</summary>
    public static async Task<JsonElement> StatusAsync(string name = Name, string @namespace = "default")
    {
        var json = await Kubectl.ReadAsync("storeclusters", name, @namespace);
        var current =
            json.TryGetProperty("status", out var status)
            && status.TryGetProperty("observedGeneration", out var seen)
            && seen.GetInt64() == json.GetProperty("metadata").GetProperty("generation").GetInt64();
        return current ? status : JsonElement.Parse("{}");
    }

    /// <summary>Polls until the status reflects the current generation and satisfies the predicate.</summary>
    public static async Task<JsonElement> UntilAsync(
        string description,
        Func<JsonElement, bool> predicate,
        string name = Name,
        string @namespace = "default",
        TimeSpan? within = null
    )
    {
        var status = default(JsonElement);
        await Kubectl.UntilAsync(
            async () =>
                predicate(status = await StatusAsync(name, @namespace))
                    ? null
                    : $"timed out waiting for {description}: {status}",
            within ?? DefaultTimeout
        );
        return status;
    }

    /// <summary>
    /// Force-deletes the operator's leader pod, so that another replica has to resume any operation in progress. The
    /// Lease is released to speed up the failover. Operator.Tests verifies that a Lease that is not released expires
    /// after 15 seconds.
    /// </summary>
    public static async Task KillOperatorAsync()
    {
        string[] lease = [];
        await Kubectl.UntilAsync(
            async () =>
                (
                    lease = (
                        await Kubectl.RunAsync(
                            "get",
                            "lease",
                            "-n",
                            OperatorNamespace,
                            "-o",
                            "jsonpath={.items[0].metadata.name} {.items[0].spec.holderIdentity}"
                        )
                    ).Split(' ')
                )
                    is [_, { Length: > 0 }]
                    ? null
                    : "no operator holds the Lease",
            DefaultTimeout
        );
        // Another test may already have killed the same pod.
        string[] forceFlags = ["--grace-period=0", "--force", "--wait=false", "--ignore-not-found"];
        await Kubectl.RunAsync(["delete", "pod", "-n", OperatorNamespace, lease[1], .. forceFlags]);
        await Kubectl.RunAsync(
            "patch",
            "lease",
            "-n",
            OperatorNamespace,
            lease[0],
            "--type=merge",
            "-p",
            """{"spec": {"holderIdentity": ""} }"""
        );
    }

    public static bool IsReadyWith(JsonElement status, int members) =>
        Ready(status) && Members(status).Count == members;

    public static bool HasOperation(JsonElement status) =>
        status.TryGetProperty("journal", out var journal) && journal.TryGetProperty("operation", out _);

    public static bool Ready(JsonElement status) => Condition(status, "Ready") == "True";

    public static string? Condition(JsonElement status, string type) =>
        Find(status, type)?.GetProperty("status").GetString();

    public static string? Reason(JsonElement status, string type) =>
        Find(status, type)?.GetProperty("reason").GetString();

    static JsonElement? Find(JsonElement status, string type) =>
        !status.TryGetProperty("conditions", out var conditions) ? null
        : conditions.EnumerateArray().FirstOrDefault(condition => condition.GetProperty("type").GetString() == type)
            is { ValueKind: JsonValueKind.Object } found
            ? found
        : null;

    public static bool Blocked(JsonElement status, string reason) =>
        status.TryGetProperty("blocked", out var blocked)
        && blocked.EnumerateArray().Any(entry => entry.GetProperty("reason").GetString() == reason);

    public static IReadOnlyList<string> Members(JsonElement status) =>
        !status.TryGetProperty("members", out var members)
            ? []
            : [.. members.EnumerateArray().Select(member => member.GetProperty("name").GetString()!)];
}
