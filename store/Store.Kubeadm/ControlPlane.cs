using System.Text.Json.Nodes;
using Store.Kubernetes.Api;
using Store.Migrate;

namespace Store.Kubeadm;

/// <summary>
/// Reads mirror pods and updates kubeadm's configuration through the API server. Every method throws
/// <see cref="RequestFailedException"/> if a request fails.
/// </summary>
sealed class ControlPlane(ApiServer api)
{
    const string ConfigMap = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config",
        ConfigurationKey = "ClusterConfiguration";

    /// <summary>The reasons with which a container waits although nothing has failed.</summary>
    static readonly string[] StartingReasons = ["PodInitializing", "ContainerCreating"];

    public async Task<KubeadmConfiguration> ReadConfigurationAsync() => ConfigurationOf(await GetAsync(ConfigMap));

    /// <summary>Makes <c>kubeadm upgrade</c> and <c>kubeadm join</c> use the plan's target image.</summary>
    /// <param name="dryRun">Whether the API server only validates the change.</param>
    public Task ConfigureAsync(MigrationPlan plan, bool dryRun) => ConfigureAsync(current => current.For(plan), dryRun);

    /// <summary>Updates kubeadm's configuration, and returns whether the result differs.</summary>
    public async Task<bool> ConfigureAsync(Func<KubeadmConfiguration, KubeadmConfiguration> change, bool dryRun)
    {
        var current = await GetAsync(ConfigMap);
        var wanted = change(ConfigurationOf(current));
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = (string?)current["metadata"]?["resourceVersion"],
                ["annotations"] = new JsonObject { [KubeadmConfiguration.AnnotationName] = wanted.Annotation },
            },
            ["data"] = new JsonObject { [ConfigurationKey] = wanted.Text },
        };
        var path = dryRun ? $"{ConfigMap}?dryRun=All" : ConfigMap;
        BodyOf(await api.SendAsync(HttpMethod.Patch, path, patch, ApiServer.MergePatch));
        return wanted != ConfigurationOf(current);
    }

    /// <summary>
    /// Returns whether the kubelet has registered the pod, after which it needs no API server to start it.
    /// </summary>
    public async Task<bool> HasMirrorPodAsync(string component, string id, EtcdManifest member) =>
        (await PodsAsync(component, member)).Any(pod => IdOf(pod) == id);

    /// <summary>Returns whether the kubelet has deleted the mirror pod, or has never created it.</summary>
    public async Task<bool> IsDeletedAsync(string component, string id) =>
        !(await PodsAsync(component)).Any(pod => IdOf(pod) == id);

    /// <summary>Returns the names of the etcd members whose nodes run a shadow.</summary>
    public async Task<IReadOnlyList<string>> FindShadowsAsync() =>
        [.. (await PodsAsync(ShadowPod.Name)).SelectMany(MemberNamesOf)];

    /// <exception cref="MigrationException">A container of the pod has failed.</exception>
    public async Task<bool> IsRunningAsync(ShadowPod shadow, EtcdManifest member)
    {
        var status = (await PodsAsync(ShadowPod.Name, member)).FirstOrDefault(pod => IdOf(pod) == shadow.Id)?["status"];
        // A container that runs now may have failed earlier, for example when the node was restarted.
        foreach (var container in Items(status?["containerStatuses"]).Where(one => one["state"]?["running"] is null))
            if (FailureOf(container) is { } failure)
                throw new MigrationException($"the container {container["name"]} does not run: {failure}");
        return (string?)status?["phase"] == "Running";
    }

    public async Task<bool> IsBridgeRunningAsync(EtcdManifest member) =>
        (await PodsAsync(TemporaryPod.BridgeName, member)).Any(pod => (string?)pod["status"]?["phase"] == "Running");

    /// <summary>Returns why the pod cannot reach its gate, or <c>null</c> if nothing has failed so far.</summary>
    public async Task<string?> FindFailureAsync(TemporaryPod bridge, EtcdManifest member) =>
        (
            from pod in await PodsAsync(TemporaryPod.BridgeName, member)
            where IdOf(pod) == bridge.Id
            from container in Items(pod["status"]?["initContainerStatuses"])
            let failure = FailureOf(container)
            where failure is not null
            select $"this node cannot run {container["image"]} ({container["name"]}: {failure}); check the image's name"
                + " and the flags in the etcd manifest"
        ).FirstOrDefault();

    static string? FailureOf(JsonNode container)
    {
        var terminated = container["state"]?["terminated"] ?? container["lastState"]?["terminated"];
        var waiting = container["state"]?["waiting"];
        var failed =
            terminated is not null && (int?)terminated["exitCode"] != 0 ? terminated
            : waiting is not null && !StartingReasons.Contains((string?)waiting["reason"]) ? waiting
            : null;
        return failed is null
            ? null
            : ((string?)failed["message"] ?? (string?)failed["reason"] ?? "").Trim().Split('\n')[0];
    }

    /// <summary>Returns the mirror pods of a component that run the given member.</summary>
    async Task<IEnumerable<JsonNode>> PodsAsync(string component, EtcdManifest member) =>
        from pod in await PodsAsync(component)
        where pod["metadata"]?["deletionTimestamp"] is null
        where MemberNamesOf(pod).Contains(member.Name)
        select pod;

    async Task<IEnumerable<JsonNode>> PodsAsync(string component) =>
        Items((await GetAsync($"/api/v1/namespaces/kube-system/pods?labelSelector=component%3D{component}"))["items"]);

    static string? IdOf(JsonNode pod) => (string?)pod["metadata"]?["annotations"]?[TemporaryPod.IdAnnotation];

    static IEnumerable<string> MemberNamesOf(JsonNode pod) =>
        from container in Items(pod["spec"]?["containers"])
        from word in Items(container["command"])
        let flag = ((string)word!).Split('=', 2)
        where flag is ["--name", _]
        select flag[1];

    static KubeadmConfiguration ConfigurationOf(JsonNode configMap) =>
        new(
            (string?)configMap["data"]?[ConfigurationKey] ?? "",
            (string?)configMap["metadata"]?["annotations"]?[KubeadmConfiguration.AnnotationName]
        );

    static IEnumerable<JsonNode> Items(JsonNode? list) => (list as JsonArray)?.OfType<JsonNode>() ?? [];

    async Task<JsonNode> GetAsync(string path) => BodyOf(await api.GetAsync(path));

    static JsonNode BodyOf(ApiResponse response) =>
        response is { IsSuccess: true, Body: { } body }
            ? body
            : throw new RequestFailedException($"the API server request failed: {response.Message}");
}
