using System.Text;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Builds and reads the Secrets that the operator creates, whose entries are text.</summary>
public static class OwnedSecret
{
    /// <summary>Builds a Secret for a cluster.</summary>
    /// <param name="version">The resource version to replace, or <c>null</c> to overwrite any existing Secret.</param>
    /// <param name="entries">The entries of the Secret. Entries whose value is <c>null</c> are omitted.</param>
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
                Labels = Labels.ForSecret(cluster.Metadata.Name, name),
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
        InheritedMetadata.ApplyAndRecord(cluster.Spec, secret.Metadata);
        return secret;
    }

    /// <summary>Returns an entry as text, or <c>null</c> if the Secret or the entry is missing or empty.</summary>
    public static string? Text(V1Secret? secret, string entry) =>
        secret?.Data is { } data && data.TryGetValue(entry, out var bytes) && bytes is { Length: > 0 }
            ? Encoding.UTF8.GetString(bytes)
            : null;
}
