using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>
/// Configures a member that only the backup agents can reach, by moving its client listener to
/// <see cref="Ports.Quiesced"/>.
/// </summary>
/// <remarks>
/// This works with every store image, and leaves no state in the data. The alternatives let writes through: a Service
/// or a NetworkPolicy does not close existing connections, and an alarm does not block changes to users and roles.
/// </remarks>
sealed class QuiescedPod : Feature
{
    /// <summary>The agents find each other's members through the advertised URLs.</summary>
    static readonly string[] UrlFlags = ["--listen-client-urls=", "--advertise-client-urls=", "--endpoints="];

    public override void ConfigureMember(PodBuilder pod, MemberIdentity member)
    {
        if (pod.Cluster.Status?.Quiesce is not { } quiesce)
            return;
        pod.Annotations[Annotations.QuiescedAt] = Annotations.AttemptOf(quiesce);
        foreach (var container in pod.Spec.Containers)
            container.Args = [.. container.Args.Select(MovePort)];
    }

    /// <summary>Returns whether a pod or pod template is quiesced, for any attempt.</summary>
    public static bool IsQuiesced(V1ObjectMeta? pod) => pod?.Annotations?.ContainsKey(Annotations.QuiescedAt) == true;

    /// <summary>Returns whether a pod or pod template is quiesced for the given attempt.</summary>
    public static bool IsQuiesced(V1ObjectMeta? pod, QuiesceStatus quiesce) =>
        IsQuiesced(pod) && pod!.Annotations[Annotations.QuiescedAt] == Annotations.AttemptOf(quiesce);

    static string MovePort(string argument)
    {
        if (!UrlFlags.Any(flag => argument.StartsWith(flag, StringComparison.Ordinal)))
            return argument;
        var port = $":{Ports.Client}";
        var urls = argument
            .Split(',')
            .Select(url =>
                url.EndsWith(port, StringComparison.Ordinal) ? $"{url[..^port.Length]}:{Ports.Quiesced}" : url
            );
        return string.Join(',', urls);
    }
}
