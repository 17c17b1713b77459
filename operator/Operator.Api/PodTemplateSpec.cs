using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// A standard pod template that is merged into the operator's template (see <see cref="PodMerge"/>).
/// <see cref="PodTemplateRules"/> protects the fields that the operator depends on.
/// </summary>
public sealed record PodTemplateSpec
{
    [Doc("Labels and annotations of the pods.")]
    public PodMetadataSpec? Metadata { get; init; }

    [Doc(
        "A Kubernetes PodSpec, such as nodeSelector: {disk: ssd}; see 'kubectl explain pod.spec'. It is merged into the"
            + " operator's pod spec like a strategic merge patch. The operator manages the 'store' and 'backup-agent'"
            + " containers and the 'restore' init container. An entry with one of these names modifies that container,"
            + " except for its image, command and args. Other entries are added."
    )]
    public V1PodSpec? Spec { get; init; }
}

public sealed record PodMetadataSpec
{
    [Doc("Additional labels for the pods, such as team: payments. Labels that the operator manages cannot be set.")]
    [Cel(LabelText.UserKeys, LabelText.UserKeysMessage)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    [Doc("Additional annotations for the pods, such as example.com/owner: payments.")]
    [Cel(LabelText.UserKeys, LabelText.UserKeysMessage)]
    public IReadOnlyDictionary<string, string>? Annotations { get; init; }
}
