using System.Text;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tenants;

/// <summary>Builds the Kubernetes objects of a StoreTenant, and recognizes them.</summary>
static class TenantObjects
{
    /// <summary>
    /// Builds the Service that gives the tenant its own DNS name. It is an alias for the cluster's Service, so the name
    /// does not depend on where the tenant is hosted.
    /// </summary>
    public static V1Service Service(TenantView view) =>
        new V1Service
        {
            Metadata = Metadata(view, TenantNames.Service(view.Tenant), live: null),
            Spec = new V1ServiceSpec
            {
                Type = "ExternalName",
                ExternalName =
                    $"{Names.ClientService(view.Cluster!.Name())}.{view.Cluster!.Namespace()}.svc.{view.ClusterDomain}",
                Ports = [Ports.ServicePort("client", Ports.Client)],
            },
        }.Initialize();

    /// <summary>Returns the metadata of an object in the StoreTenant's namespace.</summary>
    public static V1ObjectMeta Metadata(TenantView view, string name, V1Secret? live) =>
        new()
        {
            Name = name,
            NamespaceProperty = view.Tenant.Namespace(),
            ResourceVersion = live?.ResourceVersion(),
            Labels = new Dictionary<string, string>
            {
                [Labels.ManagedBy] = Labels.Operator,
                [TenantNames.Label] = view.Tenant.Name(),
            },
            OwnerReferences = [.. OtherOwners(live), Labels.Owner(view.Tenant)],
        };

    /// <summary>Returns the owner references that other controllers, such as Cluster API, have added.</summary>
    public static IEnumerable<V1OwnerReference> OtherOwners(V1Secret? live) =>
        live?.OwnerReferences()?.Where(owner => owner.ApiVersion != StoreCluster.ApiVersionText) ?? [];

    /// <summary>Builds a Secret. Entries whose value is <c>null</c> are omitted.</summary>
    public static V1Secret Secret(V1ObjectMeta metadata, string type, Dictionary<string, string?> entries) =>
        new V1Secret
        {
            Metadata = metadata,
            Type = type,
            Data = entries
                .Where(entry => entry.Value is not null)
                .ToDictionary(entry => entry.Key, entry => Encoding.UTF8.GetBytes(entry.Value!)),
        }.Initialize();

    /// <summary>
    /// Returns whether the operator wrote the object for this StoreTenant or for an earlier one with the same name. The
    /// label identifies an object whose owner reference was removed, for example by Velero.
    /// </summary>
    public static bool BelongsTo(StoreTenant tenant, IKubernetesObject<V1ObjectMeta> live) =>
        live.GetController() is { } owner
            ? owner.Kind == StoreTenant.KindText && owner.Name == tenant.Name()
            : live.GetLabel(TenantNames.Label) == tenant.Name() && live.GetLabel(Labels.ManagedBy) == Labels.Operator;

    /// <summary>
    /// Returns the step that brings the Service up to date, or <c>null</c> if it is. An alias is changed in
    /// place, because resolvers would cache its absence. Any other Service is recreated, because the admission policy
    /// does not let the operator turn it into an alias.
    /// </summary>
    public static TenantStep? EnsureService(TenantView view)
    {
        var rendered = Service(view);
        if (view.Service is not { } live)
            return new TenantStep.Write(rendered);
        if (live.Spec?.Type != rendered.Spec.Type)
            return new TenantStep.Delete(live);
        rendered.Metadata.ResourceVersion = live.ResourceVersion();
        return HasMetadata(live, rendered) && live.Spec.ExternalName == rendered.Spec.ExternalName
            ? null
            : new TenantStep.Write(rendered);
    }

    /// <summary>Returns the step that writes the Secret, or <c>null</c> if the live Secret is up to date.</summary>
    public static TenantStep? Ensure(V1Secret rendered, V1Secret? live) =>
        live?.Data is { } data
        && HasMetadata(live, rendered)
        && data.Count == rendered.Data.Count
        && rendered.Data.All(entry => data.TryGetValue(entry.Key, out var value) && entry.Value.SequenceEqual(value))
            ? null
            : new TenantStep.Write(rendered);

    static bool HasMetadata(IKubernetesObject<V1ObjectMeta> live, IKubernetesObject<V1ObjectMeta> rendered) =>
        rendered.Labels().All(label => live.GetLabel(label.Key) == label.Value)
        && rendered.Annotations()?.All(annotation => live.GetAnnotation(annotation.Key) == annotation.Value) != false
        && live.GetController()?.Uid == rendered.GetController()?.Uid;
}
