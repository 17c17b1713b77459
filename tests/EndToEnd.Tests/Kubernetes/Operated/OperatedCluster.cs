using System.Diagnostics;
using System.Text.Json;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// A StoreCluster of three small members under a writing client, made once for all tests of
/// a class: each finds three members that serve, and leaves three.
/// </summary>
public sealed class OperatedCluster(KubernetesDemo demo) : IAsyncLifetime
{
    public const string Name = "busy";
    const string System = "store-system";

    static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    WritingClient? client;

    /// <summary>How long it took from `kubectl apply` to Ready.</summary>
    public TimeSpan Formed { get; private set; }

    internal WritingClient Client => client ?? throw new InvalidOperationException("needs a Kubernetes");

    public async ValueTask InitializeAsync()
    {
        if (!demo.HasKubernetes)
            return;
        // If an earlier class deleted its cluster while a pod was restarting, the StatefulSet controller may have
        // recreated that pod's PVC before the garbage collector reached the StatefulSet.
        await Kubectl.RunAsync("delete", "pvc", "-l", $"storecluster.io/cluster={Name}");
        var applied = Stopwatch.StartNew();
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              replicas: 3
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete, whenScaled: Delete} }
              update: {soakSeconds: 1, memberTimeoutSeconds: 30}
              healing: {nodeLostAfterSeconds: 10}
            """
        );
        await UntilAsync("three members that serve", Ready);
        Formed = applied.Elapsed;
        client = new WritingClient(await demo.ClientEndpointAsync(Name));
    }

    public async ValueTask DisposeAsync()
    {
        if (client is null)
            return;
        await client.DisposeAsync();
        await Kubectl.RunAsync("delete", "storecluster", Name, "--timeout=60s");
    }

    /// <summary>Three members serve before the change and after it, and no acknowledged write is lost.</summary>
    public async Task UnderWritesAsync(ITestOutputHelper output, Func<Task> change)
    {
        demo.RequireKubernetes();
        await UntilAsync("three members that serve", status => ReadyWith(status, 3));
        Client.TakeLongestStall();
        var written = Client.Acknowledged;
        var took = Stopwatch.StartNew();
        await change();
        output.WriteLine(
            $"{took.Elapsed.TotalSeconds:0.0} s, {Client.Acknowledged - written} writes acknowledged, the"
                + $" longest pause between two of them {Client.TakeLongestStall().TotalMilliseconds:0} ms"
        );
        await Client.RequireAllAsync();
    }

    public static Task PatchAsync(string spec, string name = Name) =>
        Kubectl.RunAsync("patch", "storecluster", name, "--type=merge", "-p", $$"""{"spec": {{spec}} }""");

    /// <summary>The status, if it answers the present spec; else an empty one.</summary>
    public static async Task<JsonElement> StatusAsync(string name = Name, string @namespace = "default")
    {
        var json = await Kubectl.ReadAsync("storeclusters", name, @namespace);
        var current =
            json.TryGetProperty("status", out var status)
            && status.TryGetProperty("observedGeneration", out var seen)
            && seen.GetInt64() == json.GetProperty("metadata").GetProperty("generation").GetInt64();
        return current ? status : JsonDocument.Parse("{}").RootElement;
    }

    /// <summary>Asks until the status answers the present spec and is as wanted.</summary>
    public static async Task<JsonElement> UntilAsync(
        string what,
        Func<JsonElement, bool> wanted,
        string name = Name,
        string @namespace = "default",
        TimeSpan? within = null
    )
    {
        var status = default(JsonElement);
        await Kubectl.UntilAsync(
            async () => wanted(status = await StatusAsync(name, @namespace)) ? null : $"no {what}: {status}",
            within ?? Patience
        );
        return status;
    }

    /// <summary>
    /// Kills the operator that leads, without a chance to end anything. The other replica, or its successor, has to go
    /// on, in the middle of what was under way: the lease is taken from the dead one. That it also runs out by itself,
    /// in fifteen seconds, is shown in Operator.Tests.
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
                            System,
                            "-o",
                            "jsonpath={.items[0].metadata.name} {.items[0].spec.holderIdentity}"
                        )
                    ).Split(' ')
                )
                    is [_, { Length: > 0 }]
                    ? null
                    : "no operator leads",
            Patience
        );
        // Another test may have killed the same one.
        string[] atOnce = ["--grace-period=0", "--force", "--wait=false", "--ignore-not-found"];
        await Kubectl.RunAsync(["delete", "pod", "-n", System, lease[1], .. atOnce]);
        await Kubectl.RunAsync(
            "patch",
            "lease",
            "-n",
            System,
            lease[0],
            "--type=merge",
            "-p",
            """{"spec": {"holderIdentity": ""} }"""
        );
    }

    public static bool ReadyWith(JsonElement status, int members) => Ready(status) && Members(status).Count == members;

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
