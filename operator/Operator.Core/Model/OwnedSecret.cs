using System.Text;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>A Secret with text entries that the operator creates.</summary>
public static class OwnedSecret
{
    /// <param name="version">The resource version that it replaces; null when whatever is there gives way.</param>
    /// <param name="entries">Those that are null are left out.</param>
    public static V1Secret Build(
        StoreCluster cluster,
        string name,
        string type,
        string? version,
        Dictionary<string, string?> entries
    )
    {
        var secret = new V1Secret
        {
            ApiVersion = "v1",
            Kind = "Secret",
            Type = type,
            Metadata = new V1ObjectMeta
            {
                Name = name,
                NamespaceProperty = cluster.Metadata.NamespaceProperty,
                ResourceVersion = version,
                Labels = Labels.OfSecret(cluster.Metadata.Name, name),
                Annotations = cluster.Status?.ClusterToken is { } token
                    ? new Dictionary<string, string> { [Annotations.ClusterToken] = token }
                    : null,
                OwnerReferences =
                    cluster.Spec.DeletesData || !SecretRetention.Covers(cluster.Metadata.Name, name)
                        ? [Labels.Owner(cluster)]
                        : null,
            },
            Data = entries
                .Where(entry => entry.Value is not null)
                .ToDictionary(entry => entry.Key, entry => Encoding.UTF8.GetBytes(entry.Value!)),
        };
        InheritedMetadata.GiveAndNote(cluster.Spec, secret.Metadata);
        return secret;
    }

    /// <summary>An entry as text; null when it, or the Secret, is missing or empty.</summary>
    public static string? Text(V1Secret? secret, string entry) =>
        secret?.Data is { } data && data.TryGetValue(entry, out var bytes) && bytes is { Length: > 0 }
            ? Encoding.UTF8.GetString(bytes)
            : null;
}
