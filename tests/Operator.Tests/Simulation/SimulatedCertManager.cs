using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Operator.Core.Tls;

namespace Operator.Tests;

/// <summary>
/// Simulates cert-manager. Shortly after a Certificate is created or changed, its Secret contains the requested
/// certificate and the Certificate becomes Ready. Deleting a Certificate does not delete its Secret. If only the Secret
/// is deleted, it is recreated.
/// </summary>
sealed class SimulatedCertManager(ObjectTable table, TimeProvider time)
{
    static readonly TimeSpan IssueDelay = TimeSpan.FromSeconds(2);

    /// <summary>The time after which a 30-day certificate is renewed.</summary>
    static readonly TimeSpan RenewsAfter = TimeSpan.FromDays(20);

    readonly Dictionary<(string Uid, int Generation), DateTimeOffset> due = [];

    /// <summary>The CA of all issuers. Replacing it does not renew any certificate.</summary>
    public ExternalCA CA { get; set; } = ExternalCA.Root(time.GetUtcNow().UtcDateTime);

    /// <summary>
    /// The error to report for every Certificate instead of issuing it, or <c>null</c> if the issuers are ready.
    /// </summary>
    public string? Rejection { get; set; }

    public void Tick()
    {
        foreach (var item in table.List("certificates"))
        {
            var wanted = ((string)item["metadata"]!["uid"]!, item["metadata"]!["generation"]!.GetValue<int>());
            var dueAt = time.GetUtcNow() + IssueDelay;
            if (
                !due.TryGetValue(wanted, out var at)
                || (
                    at > dueAt
                    && table.Get(
                        "secrets",
                        new ObjectKey(ObjectTable.KeyOf(item).Namespace, (string)item["spec"]!["secretName"]!)
                    )
                        is null
                )
            )
                due[wanted] = at = dueAt;
            if (time.GetUtcNow() < at)
                continue;
            if (Rejection is null)
                due[wanted] = time.GetUtcNow() + RenewsAfter;
            if (Rejection is { } rejection)
                SetReadyCondition(item, "False", "IssuerNotReady", rejection);
            else
                Sign(item);
        }
    }

    /// <summary>Makes all certificates due for renewal, as if two thirds of their lifetime had passed.</summary>
    public void RenewAll()
    {
        foreach (var wanted in due.Keys.ToList())
            due[wanted] = time.GetUtcNow();
    }

    public void Renew(string certificate) => Sign(table.Get("certificates", Simulation.Key(certificate))!);

    void Sign(JsonObject item)
    {
        var certificate = KubernetesJson.Deserialize<ManagedCertificate>(item.ToJsonString());
        var (spec, key) = (certificate.Spec, ObjectTable.KeyOf(item));
        var secret = CA.Secret(
            spec.SecretName,
            time.GetUtcNow().UtcDateTime,
            [.. spec.DnsNames ?? [], .. spec.IpAddresses ?? []]
        );
        secret.Metadata.NamespaceProperty = key.Namespace;
        secret.Metadata.Labels = new Dictionary<string, string>(spec.SecretTemplate!.Labels!);
        secret.Metadata.Annotations = new Dictionary<string, string>
        {
            [ManagedCertificates.NameAnnotation] = key.Name,
        };
        var issued = (JsonObject)JsonNode.Parse(KubernetesJson.Serialize(secret))!;
        if (table.Get("secrets", new ObjectKey(key.Namespace, spec.SecretName)) is { } existing)
        {
            var changed = (JsonObject)existing.DeepClone();
            changed["data"] = issued["data"]!.DeepClone();
            table.Put("secrets", changed);
        }
        else
        {
            table.Create("secrets", issued);
        }

        SetReadyCondition(item, "True", "Ready", "signed");
    }

    void SetReadyCondition(JsonObject item, string status, string reason, string message)
    {
        var generation = item["metadata"]!["generation"]!.GetValue<int>();
        var before = (item["status"]?["conditions"] as JsonArray)?.FirstOrDefault();
        if ((string?)before?["message"] == message && before?["observedGeneration"]?.GetValue<int>() == generation)
            return;
        var condition = new V1Condition
        {
            Type = "Ready",
            Status = status,
            Reason = reason,
            Message = message,
            ObservedGeneration = generation,
            LastTransitionTime = time.GetUtcNow().UtcDateTime,
        };
        var updated = (JsonObject)item.DeepClone();
        updated["status"] = JsonNode.Parse(
            KubernetesJson.Serialize(new ManagedCertificateStatus { Conditions = [condition] })
        );
        table.Put("certificates", updated);
    }
}
