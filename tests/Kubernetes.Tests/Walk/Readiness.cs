using System.Text.Json;
using k8s.Models;
using static Kubernetes.Tests.StoreClusterFixture;

namespace Kubernetes.Tests;

/// <summary>Decides whether all objects of a walk have settled.</summary>
static class Readiness
{
    /// <summary>The conditions that are present only while an object is changing or has a problem.</summary>
    static readonly string[] Unsettled = ["Reconciling", "Stalled", "Degraded", "UpdatePending"];

    sealed record Observation(Remedy? Due, string Problems)
    {
        public override string ToString() => Problems;
    }

    /// <summary>Returns the first remedy whose reason is reported, or <c>null</c> once everything is ready.</summary>
    public static async Task<Remedy?> WaitAsync(WalkDeployment stores, IReadOnlyList<Remedy> remedies)
    {
        var last = await Wait.ForAsync(
            () => ObserveAsync(stores, remedies),
            seen => seen.Due is not null || seen.Problems.Length == 0,
            WalkDeployment.Timeout,
            $"readiness, or one of the reasons [{string.Join(", ", remedies.Select(remedy => remedy.Reason))}]",
            isTransient: failure => failure is InvalidOperationException
        );
        return last.Due;
    }

    static async Task<Observation> ObserveAsync(WalkDeployment stores, IReadOnlyList<Remedy> remedies)
    {
        var problems = new List<string>();
        var pods = await stores.ListPodsAsync();
        var epoch = await stores.EpochAsync();
        foreach (var cluster in WalkDeployment.Clusters)
        {
            var status = await stores.StatusAsync(cluster);
            if (remedies.FirstOrDefault(remedy => remedy.IsDue(cluster, status)) is { } due)
                return new Observation(due, "");
            var found = ClusterProblems(stores, cluster, epoch, status).Concat(PodProblems(status, pods));
            problems.AddRange(found.Select(problem => $"{cluster}: {problem}"));
        }
        foreach (var tenant in WalkDeployment.Tenants)
        {
            var item = await Kubectl.ReadAsync("storetenants", tenant, stores.Namespace);
            problems.AddRange(TenantProblems(item, stores.ClusterOf(tenant)).Select(problem => $"{tenant}: {problem}"));
        }
        return new Observation(Due: null, string.Join('\n', problems));
    }

    static IEnumerable<string> ClusterProblems(WalkDeployment stores, string cluster, int epoch, JsonElement status)
    {
        var isSite = cluster != WalkDeployment.Annex;
        string[] required = isSite ? ["Ready", "AuthReady", "BackupReady"] : ["Ready", "AuthReady"];
        foreach (var problem in ConditionProblems(status, required))
            yield return problem;
        if (Reason(status, "CertificatesReady") != "CertificatesIssued")
            yield return Describe(status, "CertificatesReady");
        var role = cluster == stores.Primary ? "Primary" : "Standby";
        if (isSite && !StandbyPair.Has(status, role, epoch))
            yield return $"the role is not {role} in epoch {epoch}";
    }

    /// <summary>The status can still be Ready just after a pod has stopped, so the pods are checked too.</summary>
    static IEnumerable<string> PodProblems(JsonElement status, IList<V1Pod> pods) =>
        from member in Members(status)
        where !pods.Any(pod => pod.Name() == $"{member}-0" && IsReady(pod))
        select $"the pod of {member} is not ready";

    static bool IsReady(V1Pod pod) =>
        pod.Metadata.DeletionTimestamp is null
        && pod.Status?.Conditions?.Any(condition => condition is { Type: "Ready", Status: "True" }) == true;

    static IEnumerable<string> TenantProblems(JsonElement tenant, string cluster)
    {
        if (!tenant.TryGetProperty("status", out var status))
            return ["no status"];
        var isServed =
            status.TryGetProperty("clusterRef", out var serving)
            && serving.GetProperty("name").GetString() == cluster
            && !status.TryGetProperty("move", out _);
        var problems = ConditionProblems(status, ["Ready"]);
        return isServed ? problems : problems.Append($"has not finished moving to {cluster}");
    }

    static IEnumerable<string> ConditionProblems(JsonElement status, string[] required) =>
        required
            .Where(type => Condition(status, type) != "True")
            .Concat(Unsettled.Where(type => Condition(status, type) is not null))
            .Select(type => Describe(status, type));

    static string Describe(JsonElement status, string type) =>
        $"{type}={Condition(status, type)} ({Reason(status, type)})";
}
