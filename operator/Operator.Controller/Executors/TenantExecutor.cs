using System.Security.Cryptography;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Certificates;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Members;
using Operator.Core.Tenants;

namespace Operator.Controller.Executors;

/// <summary>Executes one step for a StoreTenant. Errors that only show that the view is outdated are ignored.</summary>
sealed class TenantExecutor(KubeApi api, Caches caches, TenantHosts hosts, LeadershipGuard guard)
{
    readonly MoveExecutor moves = new(hosts);

    public async Task<ReconcileError?> ExecuteAsync(TenantView view, TenantStep step, CancellationToken cancellation)
    {
        guard.Require();
        return step switch
        {
            MoveStep.InOtherCluster other => await ExecuteAsync(view.OtherClusterView!, other.Step, cancellation),
            MoveStep.LinkChange change => await moves.ExecuteAsync(view, change, cancellation),
            MoveStep.WriteStatus => throw new InvalidOperationException(
                "WriteStatus is written with the status, not executed"
            ),
            TenantStep.SetFinalizer set => await new FinalizerWriter(api, caches).SetAsync(
                view.Tenant,
                StoreTenant.Finalizer,
                set.IsPresent,
                cancellation
            ),
            TenantStep.Delete { Object: V1Service service } => await DeleteAsync(service, cancellation),
            TenantStep.Delete { Object: V1Secret secret } => await DeleteAsync(secret, cancellation),
            TenantStep.Write { Object: V1Service service } => await WriteAsync(service, cancellation),
            TenantStep.Write { Object: V1Secret secret } => await WriteAsync(view, secret, cancellation),
            TenantStep.Delete or TenantStep.Write => throw new InvalidOperationException($"{step} is not supported"),
            TenantStep.CreateCA ca => await WriteAsync(view, BuildSecret(ca, view.ObservedAt), cancellation),
            TenantStep.Issue issue => await WriteAsync(view, BuildSecret(issue, view.ObservedAt), cancellation),
            TenantStep.CreatePassword create => await WriteAsync(view, BuildSecret(create), cancellation),
            TenantStep.StoreChange change => hosts.Connect(view.Cluster!, cancellation) is { } client
                ? await ChangeStoreAsync(client, view.Tenant, change, cancellation)
                : new NoMemberAvailableError(),
        };
    }

    static V1Secret BuildSecret(TenantStep.CreateCA ca, DateTime now) =>
        ca.BuildSecret(CertificateSigner.CreateCA(ca.Name, ca.Validity, now));

    static V1Secret BuildSecret(TenantStep.Issue issue, DateTime now)
    {
        var (pem, key) = CertificateSigner.CreateLeaf(issue.Signer, issue.CommonName, issue.Names, issue.Validity, now);
        return issue.BuildSecret(new KeyPair(pem, key));
    }

    static V1Secret BuildSecret(TenantStep.CreatePassword create) =>
        create.BuildSecret(RandomNumberGenerator.GetHexString(32, lowercase: true));

    async Task<ReconcileError?> ChangeStoreAsync(
        TenantClient client,
        StoreTenant tenant,
        TenantStep.StoreChange step,
        CancellationToken cancellation
    ) =>
        step switch
        {
            TenantStep.Create create => await client.CreateAsync(tenant.StoreName, create.Limits),
            TenantStep.Save save => await client.SaveAsync(tenant.StoreName, save),
            TenantStep.SaveUser { IsNew: false } save => await client.Users.SetPasswordAsync(save.User, save.Password!),
            TenantStep.SaveUser save => await client.Users.RecreateAsync(save.User, save.Password)
                ?? await client.AssignAsync(tenant.StoreName, save.User),
            TenantStep.SetSuspended set => await client.SetSuspendedAsync(tenant.StoreName, set.IsSuspended),
            TenantStep.DeleteUser delete => await client.Users.DeleteAsync(delete.User),
            TenantStep.DeleteData => await DeleteDataAsync(client, tenant, cancellation),
        };

    /// <summary>
    /// Deletes the data only if the StoreTenant is unchanged. A stale cache could miss that deletionPolicy was set to
    /// Retain, that the tenant has moved, and even that a new StoreTenant already uses the data.
    /// </summary>
    async Task<ReconcileError?> DeleteDataAsync(TenantClient client, StoreTenant tenant, CancellationToken cancellation)
    {
        var (live, error) = caches.Update(await api.GetAsync<StoreTenant>(ObjectKey.Of(tenant), cancellation));
        return
            live?.Uid() == tenant.Uid()
            && live.Generation() == tenant.Generation()
            && live.HostCluster == tenant.HostCluster
            ? await client.DeleteAsync(tenant.StoreName)
            : ObjectWriter.IgnoreOutdated(error);
    }

    Task<ReconcileError?> WriteAsync(V1Service rendered, CancellationToken cancellation)
    {
        var spec = new Fields { ["externalName"] = rendered.Spec.ExternalName };
        return WriteAsync(rendered, new() { ["spec"] = spec }, cancellation);
    }

    Task<ReconcileError?> WriteAsync(TenantView view, V1Secret rendered, CancellationToken cancellation)
    {
        var live = view
            .Secrets.Append(view.CASecret)
            .FirstOrDefault(secret => secret is not null && ObjectKey.Of(secret) == ObjectKey.Of(rendered));
        return WriteAsync(rendered, new() { ["data"] = Fields.Data(live, rendered) }, cancellation);
    }

    /// <param name="patch">The changes outside the metadata, which apply if the object already exists.</param>
    async Task<ReconcileError?> WriteAsync<T>(T rendered, Fields patch, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        patch["metadata"] = new Fields
        {
            ["resourceVersion"] = rendered.ResourceVersion(),
            ["labels"] = rendered.Labels(),
            ["annotations"] = rendered.Annotations() ?? new Dictionary<string, string>(),
            ["ownerReferences"] = rendered.OwnerReferences(),
        };
        var response = rendered.ResourceVersion() is null
            ? await api.CreateAsync(rendered, cancellation)
            : await api.MergePatchAsync<T>(ObjectKey.Of(rendered), patch, cancellation);
        return ObjectWriter.IgnoreOutdated(caches.Update(response).Error);
    }

    async Task<ReconcileError?> DeleteAsync<T>(T live, CancellationToken cancellation)
        where T : IKubernetesObject<V1ObjectMeta> =>
        ObjectWriter.IgnoreOutdated(await api.DeleteAsync<T>(ObjectKey.Of(live), live.Uid(), cancellation));
}
