using k8s.Models;
using Operator.Controller.Certificates;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Operator.Core.Tls;

namespace Operator.Controller.Executors;

/// <summary>Writes certificate Secrets, and deletes cert-manager Certificates.</summary>
sealed class CertificateExecutor(ObjectWriter writer)
{
    readonly ClusterView view = writer.View;

    public Task<ReconcileError?> ExecuteAsync(Step.CertificateChange step) =>
        step switch
        {
            CreateCA { Version: null } ca => CreateCAAsync(CertificateSecretBuilder.BuildCA(view, ca)),
            CreateCA ca => ApplyAsync(CertificateSecretBuilder.BuildCA(view, ca)),
            IssueCertificate issue => ApplyAsync(CertificateSecretBuilder.BuildLeaf(view, issue)),
            IssueDataStoreSecret issue => ApplyAsync(CertificateSecretBuilder.BuildDataStore(view, issue)),
            RefreshPod refresh => writer.PatchAsync<V1Pod>(
                refresh.Pod,
                Fields.Annotation(refresh.Uid, Annotations.CertificatesHash, refresh.Contents)
            ),
            Step.SetSecretOwner own => writer.SetOwnedAsync<V1Secret>(own.Secret, own.Uid, own.Owned),
            TakeOverSecret takeOver => TakeOverAsync(takeOver),
            DeleteSecret delete => writer.DeleteAsync<V1Secret>(delete.Secret, delete.Uid),
            DeleteManagedCertificate delete => writer.DeleteAsync<ManagedCertificate>(delete.Certificate, delete.Uid),
        };

    public async Task<ReconcileError?> ApplyAsync(V1Secret rendered)
    {
        if (rendered.ResourceVersion() is not null)
            return await ReplaceDataAsync(rendered);
        if (view.Secret(rendered.Name()) is null && (await FindOwnAsync(rendered)).Error is { } error)
            return error;
        return ObjectWriter.IgnoreOutdated((await writer.ApplyAsync(rendered)).Error);
    }

    /// <summary>Uses a merge patch, which also replaces the owner reference that cert-manager may have set.</summary>
    Task<ReconcileError?> TakeOverAsync(TakeOverSecret step)
    {
        var annotations = new Fields { [ManagedCertificates.NameAnnotation] = null };
        foreach (var (name, value) in step.Metadata.Annotations)
            annotations[name] = value;
        var metadata = new Fields
        {
            ["uid"] = step.Uid,
            ["labels"] = step.Metadata.Labels,
            ["annotations"] = annotations,
            ["ownerReferences"] = step.Metadata.OwnerReferences,
        };
        return writer.PatchAsync<V1Secret>(step.Metadata.Name, new Fields { ["metadata"] = metadata });
    }

    /// <summary>
    /// Creates the Secret of a CA. If the Secret already exists, the operator did not observe it because its labels
    /// were removed. In that case, this method restores the labels and keeps the existing CA, because the members trust
    /// its key.
    /// </summary>
    async Task<ReconcileError?> CreateCAAsync(V1Secret rendered)
    {
        var rejected = await writer.CreateAsync(rendered);
        if (rejected is not { Conflict: true })
            return ObjectWriter.IgnoreOutdated(rejected);
        var (own, error) = await FindOwnAsync(rendered);
        return own is null ? error : await writer.PatchAsync<V1Secret>(own.Name(), Fields.Labels(own, rendered));
    }

    /// <summary>
    /// Reads a Secret that was not observed, and checks its owner. Without this check, a forced apply could take over a
    /// Secret that belongs to another owner.
    /// </summary>
    async Task<(V1Secret? Own, ReconcileError? Error)> FindOwnAsync(V1Secret rendered)
    {
        var (live, error) = await writer.GetAsync<V1Secret>(rendered.Name());
        if (live is not null && !writer.BelongsToCluster(live, rendered))
            return (null, new ResourceConflictError(rendered.Kind, rendered.Name()));
        return (live, error is { NotFound: false } ? error : null);
    }

    /// <summary>
    /// Replaces the data of a Secret with a merge patch. A CA's Secret is written with a create request instead of
    /// server-side apply, so that only one writer succeeds. As a result, the field manager of that request co-owns
    /// every entry, and only a merge patch can remove an entry.
    /// </summary>
    Task<ReconcileError?> ReplaceDataAsync(V1Secret rendered)
    {
        var live = view.Secrets.FirstOrDefault(secret => secret.Name() == rendered.Name());
        var data = Fields.Data(live, rendered);
        var metadata = new Fields { ["resourceVersion"] = rendered.ResourceVersion() };
        return writer.PatchAsync<V1Secret>(rendered.Name(), new Fields { ["metadata"] = metadata, ["data"] = data });
    }
}
