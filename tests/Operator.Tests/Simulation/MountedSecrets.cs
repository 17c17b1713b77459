using System.Text;
using System.Text.Json.Nodes;
using Operator.Controller.KubernetesApi;

namespace Operator.Tests;

/// <summary>Simulates the Secret volumes of a pod, which the kubelet updates atomically and with a delay.</summary>
sealed class MountedSecrets(string @namespace, IReadOnlyDictionary<string, string> secrets)
{
    Dictionary<string, Dictionary<string, string>> directories = new(StringComparer.Ordinal);

    JsonObject?[] delivered = [];

    public DateTimeOffset RefreshAt { get; private set; }

    /// <summary>A counter that increases whenever the mounted files change.</summary>
    public int Version { get; private set; }

    /// <summary>Returns the non-optional Secret volumes of a pod, or <c>null</c> if the pod has none.</summary>
    /// <param name="only">The name of the only volume to include, or <c>null</c> for all.</param>
    public static MountedSecrets? Of(JsonObject pod, string? only = null)
    {
        var volumes = (pod["spec"]!["volumes"] as JsonArray ?? [])
            .Where(volume => volume!["secret"] is { } secret && (bool?)secret["optional"] != true)
            .Where(volume => only is null || (string?)volume!["name"] == only)
            .ToDictionary(
                volume => (string)volume!["name"]!,
                volume => (string)volume!["secret"]!["secretName"]!,
                StringComparer.Ordinal
            );
        return volumes.Count == 0 ? null : new MountedSecrets(ObjectTable.KeyOf(pod).Namespace, volumes);
    }

    /// <summary>Replaces a file until one of the Secrets changes or the pod is recreated.</summary>
    public void Overwrite(string volume, string entry, string content)
    {
        directories[volume][entry] = content;
        Version++;
    }

    /// <summary>Returns the content of a file in a volume, or <c>null</c> if the file does not exist.</summary>
    public string? File(string volume, string entry) => directories.GetValueOrDefault(volume)?.GetValueOrDefault(entry);

    public bool Has(string volume) => directories.ContainsKey(volume);

    /// <summary>Updates the mounted files from the Secrets.</summary>
    /// <returns><c>false</c> if a Secret is missing, in which case no file changes.</returns>
    public bool Refresh(ObjectTable table, DateTimeOffset next)
    {
        RefreshAt = next;
        var read = secrets.ToDictionary(
            secret => secret.Key,
            secret => table.Get("secrets", new ObjectKey(@namespace, secret.Value)),
            StringComparer.Ordinal
        );
        if (read.Values.Any(secret => secret is null))
            return false;
        if (read.Values.SequenceEqual(delivered))
            return true;
        delivered = [.. read.Values];
        directories = read.ToDictionary(
            secret => secret.Key,
            secret => DecodeData(secret.Value!),
            StringComparer.Ordinal
        );
        Version++;
        return true;
    }

    static Dictionary<string, string> DecodeData(JsonObject secret) =>
        secret["data"]!
            .AsObject()
            .ToDictionary(
                entry => entry.Key,
                entry => Encoding.UTF8.GetString(Convert.FromBase64String((string)entry.Value!)),
                StringComparer.Ordinal
            );
}
