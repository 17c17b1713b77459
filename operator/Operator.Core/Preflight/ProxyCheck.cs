using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Store.Tls;

namespace Operator.Core.Preflight;

/// <summary>
/// Finds proxy variables that are likely to keep backups from their target. Connections to members use no proxy.
/// </summary>
static class ProxyCheck
{
    /// <summary>The endpoint of a target that has none in its spec.</summary>
    static readonly Uri Provider = new("https://provider.example");

    /// <param name="pods">The pods that the spec describes, followed by the existing ones.</param>
    public static IEnumerable<Finding> Run(StoreClusterSpec spec, IReadOnlyList<V1PodSpec> pods)
    {
        if (spec.Backup is null || Variables(ContainerNames.Agent, pods) is not { } agent)
            return [];
        var store = Variables(ContainerNames.Store, pods) ?? [];
        var invalid =
            from variable in agent
            where variable.Key.ToUpperInvariant() is "HTTP_PROXY" or "HTTPS_PROXY"
            where variable.Value is { Length: > 0 } value && ProxyRules.Parse(value) is null
            // The value can contain a password.
            select $"{variable.Key} of container {ContainerNames.Agent} is ignored; set it to a URL such as"
                + " http://proxy.example:3128";
        var misrouted = spec
            .Backup.Targets.Where(target => target.Url is not null)
            .Select(target => Misrouting(target, agent, store) ?? DirectRestore(target, spec.PodTemplate?.Spec))
            .OfType<string>();
        return invalid.Concat(misrouted).Select(message => new Finding(IsError: false, message));
    }

    static string? Misrouting(
        BackupTargetSpec target,
        Dictionary<string, string?> agent,
        Dictionary<string, string?> store
    )
    {
        var endpoint = EndpointOf(target);
        if (ProxyRules.IsInternal(endpoint))
            return ProxyRules.Read(agent.GetValueOrDefault).GetProxy(endpoint) is { } proxy
                ? $"backups to the internal address {endpoint.Authority} go through the proxy {proxy.Authority}; add"
                    + $" {endpoint.DnsSafeHost} to NO_PROXY of container {ContainerNames.Agent}"
                : null;
        return agent.Count == 0 && ProxyRules.Read(store.GetValueOrDefault).GetProxy(endpoint) is { } unused
            ? $"backups to {target.Url} do not use the proxy {unused.Authority} of container {ContainerNames.Store};"
                + $" set the proxy variables for container {ContainerNames.Agent} in spec.podTemplate"
            : null;
    }

    /// <summary>A new cluster and a restore read the target from an init container, which running pods lack.</summary>
    static string? DirectRestore(BackupTargetSpec target, V1PodSpec? template) =>
        template is not null
        && Variables(ContainerNames.Restore, [template]) is { Count: 0 }
        && Variables(ContainerNames.Agent, [template]) is { } agent
        && ProxyRules.Read(agent.GetValueOrDefault).GetProxy(EndpointOf(target)) is { } proxy
            ? $"a bootstrap or a restore reads {target.Url} without the proxy {proxy.Authority}; set the proxy"
                + $" variables for init container {ContainerNames.Restore} in spec.podTemplate"
            : null;

    static Uri EndpointOf(BackupTargetSpec target)
    {
        var text = target.S3?.Endpoint ?? target.Azure?.Endpoint ?? target.Gcs?.Endpoint;
        return Uri.TryCreate(text, UriKind.Absolute, out var endpoint) ? endpoint : Provider;
    }

    /// <summary>
    /// Returns a container's proxy variables. If the spec sets none, a webhook may have added them to an existing pod.
    /// </summary>
    /// <returns><c>null</c> if the values can come from a ConfigMap or a Secret.</returns>
    static Dictionary<string, string?>? Variables(string name, IReadOnlyList<V1PodSpec> pods)
    {
        static bool IsForProxy(V1EnvVar variable) =>
            variable.Name.ToUpperInvariant() is "HTTP_PROXY" or "HTTPS_PROXY" or "NO_PROXY";
        var container = pods.SelectMany(PodResources.Containers)
            .FirstOrDefault(each =>
                each.Name == name && (each.EnvFrom is [_, ..] || each.Env?.Any(IsForProxy) == true)
            );
        var variables = container?.Env?.Where(IsForProxy).ToList() ?? [];
        if (container?.EnvFrom is [_, ..] || variables.Exists(variable => variable.ValueFrom is not null))
            return null;
        var values = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var variable in variables)
            values[variable.Name] = variable.Value;
        return values;
    }
}
