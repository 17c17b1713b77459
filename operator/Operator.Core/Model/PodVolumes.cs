using k8s.Models;

namespace Operator.Core.Model;

/// <summary>Builds the volumes and mounts of a member's pod.</summary>
static class PodVolumes
{
    public static V1VolumeMount Data() => new() { Name = "data", MountPath = "/data" };

    public static V1VolumeMount ReadOnly(string volume, string directory) =>
        new()
        {
            Name = volume,
            MountPath = directory,
            ReadOnlyProperty = true,
        };

    /// <summary>Mounts only these entries, with mode 0440: the pod's group is the store's.</summary>
    /// <param name="optional">Whether the pod starts without the Secret.</param>
    public static V1Volume Secret(string volume, string secret, IEnumerable<string>? entries, bool optional = false) =>
        new()
        {
            Name = volume,
            Secret = new V1SecretVolumeSource
            {
                SecretName = secret,
                Items = entries?.Select(entry => new V1KeyToPath { Key = entry, Path = entry }).ToList(),
                DefaultMode = 288,
                Optional = optional ? true : null,
            },
        };

    /// <summary>A container knows Secrets by their files alone, and people by their names.</summary>
    internal static string NameSecrets(string message, IEnumerable<V1VolumeMount> mounts, IEnumerable<V1Volume> volumes)
    {
        var secrets =
            from mount in mounts
            join volume in volumes on mount.Name equals volume.Name
            where volume.Secret is not null
            select (Folder: $"{mount.MountPath}/", Name: volume.Secret.SecretName);
        return secrets.Aggregate(message, (text, secret) =>
            text.Replace(secret.Folder, $"Secret {secret.Name}, key ", StringComparison.Ordinal)
        );
    }
}
