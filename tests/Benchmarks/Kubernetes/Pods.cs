using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Benchmarks;

/// <summary>
/// The request bodies for a typical Pod with an application and a sidecar. The API server adds defaults and managed
/// fields. Each body contains the time at which it was created, from which watchers compute their latency.
/// </summary>
static class Pods
{
    /// <summary>Precedes a <see cref="Stopwatch"/> timestamp, which ends with a semicolon.</summary>
    const string SentMarker = "sent-at=";
    static readonly byte[] MarkerBytes = Encoding.ASCII.GetBytes(SentMarker);

    // No scheduler has this name, so only the benchmark writes the Pods.
    static readonly string Spec = $$"""
        "spec": {
          "schedulerName": "none",
          "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"} },
          "containers": [{{Container("app", 8080, variables: 24)}}, {{Container("proxy", 15090, variables: 12)}}],
          "volumes": [{"name": "config", "configMap": {"name": "shop"} }, {"name": "cache", "emptyDir": {} }]
        }
        """;

    public static string NameOf(int number) => $"shop-{number:D6}";

    public static string Pod(int number) => $$"""{ {{Metadata(number)}}, {{Spec}} }""";

    public static string Template(int number) =>
        $$"""{ {{Metadata(number)}}, "template": { {{Metadata(number)}}, {{Spec}} } }""";

    /// <summary>Returns a merge patch that changes one annotation.</summary>
    public static string Patch() => $$"""{"metadata": { {{Annotations()}} } }""";

    /// <summary>Returns the timestamp of the last write to a Pod, in any encoding.</summary>
    public static long SentAt(ReadOnlySpan<byte> pod)
    {
        var rest = pod[(pod.IndexOf(MarkerBytes) + MarkerBytes.Length)..];
        return long.Parse(rest[..rest.IndexOf((byte)';')], CultureInfo.InvariantCulture);
    }

    static string Annotations() =>
        $$""" "annotations": {"example.com/write": "{{SentMarker}}{{Stopwatch.GetTimestamp()}};"} """;

    static string Metadata(int number) =>
        $$"""
            "metadata": {
              "name": "{{NameOf(number)}}",
              "labels": {
                "app.kubernetes.io/name": "shop", "app.kubernetes.io/instance": "shop-{{number % 50}}",
                "app.kubernetes.io/version": "2.14.1", "pod-template-hash": "7c9d8f6b54"
              },
              {{Annotations()}}
            }
            """;

    static string Container(string name, int port, int variables)
    {
        var environment = Enumerable
            .Range(0, variables)
            .Select(n => $$"""{"name": "SHOP_SERVICE_{{n}}_URL", "value": "https://service-{{n}}.shop.svc:8443"}""");
        return $$"""
            {
              "name": "{{name}}",
              "image": "registry.example.com/shop/{{name}}:2.14.1",
              "args": ["--config=/etc/shop/{{name}}.yaml", "--log-format=json"],
              "ports": [{"name": "{{name}}", "containerPort": {{port}} }],
              "env": [{{string.Join(',', environment)}}],
              "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "512Mi"} },
              "readinessProbe": {"httpGet": {"path": "/ready", "port": {{port}} } },
              "livenessProbe": {"httpGet": {"path": "/live", "port": {{port}} } },
              "volumeMounts": [{"name": "config", "mountPath": "/etc/shop"}, {"name": "cache", "mountPath": "/cache"}]
            }
            """;
    }
}
