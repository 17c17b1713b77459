using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>
/// Simulates how the API server applies defaults to pod specs and validates them. The pod template of a StatefulSet
/// receives defaults, but is not validated until a pod is created from it.
/// </summary>
static class SimulatedPods
{
    static readonly string[] Probes = ["livenessProbe", "readinessProbe", "startupProbe"];

    static readonly string[] Handlers = ["exec", "grpc", "httpGet", "tcpSocket"];

    static IEnumerable<(string Path, JsonObject Item)> Items(JsonObject spec, params string[] lists) =>
        lists.SelectMany(list =>
            (spec[list] as JsonArray ?? []).Select((item, at) => ($"spec.{list}[{at}]", item!.AsObject()))
        );

    public static void Fill(JsonObject spec)
    {
        spec.TryAdd("restartPolicy", "Always");
        spec.TryAdd("dnsPolicy", "ClusterFirst");
        spec.TryAdd("schedulerName", "default-scheduler");
        foreach (var (_, volume) in Items(spec, "volumes"))
        foreach (var source in new[] { "configMap", "secret", "projected", "downwardAPI" })
            (volume[source] as JsonObject)?.TryAdd("defaultMode", 420);
        foreach (var (_, container) in Items(spec, "initContainers", "containers"))
        {
            container.TryAdd("terminationMessagePath", "/dev/termination-log");
            foreach (var variable in container["env"] as JsonArray ?? [])
                (variable!["valueFrom"]?["fieldRef"] as JsonObject)?.TryAdd("apiVersion", "v1");
            foreach (var probe in Probes.Select(name => container[name]).OfType<JsonObject>())
            {
                (probe["httpGet"] as JsonObject)?.TryAdd("scheme", "HTTP");
                foreach (
                    var (name, value) in new[]
                    {
                        ("timeoutSeconds", 1),
                        ("periodSeconds", 10),
                        ("successThreshold", 1),
                        ("failureThreshold", 3),
                    }
                )
                    probe.TryAdd(name, value);
            }
        }
    }

    /// <summary>Returns the validation error for a pod spec, or <c>null</c> if it is valid.</summary>
    public static string? Rejection(string pod, JsonObject spec)
    {
        var error = Items(spec, "volumes")
            .Select(volume => ValidateVolume(volume.Path, volume.Item))
            .FirstOrDefault(IsError)
            ?? Items(spec, "initContainers", "containers")
                .Select(container => ValidateContainer(container.Path, container.Item))
                .FirstOrDefault(IsError);
        return error is null ? null : $"Pod \"{pod}\" is invalid: {error}";
    }

    static bool IsError(string? error) => error is not null;

    static string? ValidateVolume(string path, JsonObject volume) =>
        volume.Select(field => field.Key).Where(field => field != "name").Skip(1).FirstOrDefault() is { } second
            ? $"{path}.{second}: Forbidden: may not specify more than 1 volume type"
            : null;

    static string? ValidateContainer(string path, JsonObject container)
    {
        if ((string?)container["image"] is not { Length: > 0 })
            return $"{path}.image: Required value";
        if (
            (container["env"] as JsonArray)?.Any(variable =>
                (string?)variable!["value"] is { Length: > 0 } && variable["valueFrom"] is not null
            ) == true
        )
            return $"{path}.env.valueFrom: Invalid value: \"\": may not be specified when `value` is not empty";
        foreach (var name in Probes)
        {
            if (container[name] is not JsonObject probe)
                continue;
            var handlers = Handlers.Where(probe.ContainsKey).ToList();
            if (handlers.Count != 1)
                return handlers.Count == 0
                    ? $"{path}.{name}: Required value: must specify a handler type"
                    : $"{path}.{name}.{handlers[1]}: Forbidden: may not specify more than 1 handler type";
            if (handlers[0] is "httpGet" or "tcpSocket" && probe[handlers[0]]!["port"] is null)
                return $"{path}.{name}.{handlers[0]}.port: Invalid value: 0: must be between 1 and 65535, inclusive";
        }

        return null;
    }
}
