using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Writes the Secrets of certificates, and cert-manager's Certificates. Neither is in a cache: what the pass
/// has read is as good.</summary>
sealed class CertificateExecutor(KubeApi api, Caches caches)
{
    readonly ObjectWriter writer = new(api);

    /// <returns>Null, or what went wrong.</returns>
    public async Task<string?> ExecuteAsync(
        ClusterView view,
        Step.CertificateChange step,
        CancellationToken cancellation
    ) =>
        step switch
        {
            Step.CreateCA { Version: null } mint => await CreateAsync(
                view,
                CertificateSecretBuilder.Authority(view, mint),
                cancellation
            ),
            Step.CreateCA mint => await ApplyAsync(view, CertificateSecretBuilder.Authority(view, mint), cancellation),
            Step.IssueCertificate issue => await ApplyAsync(
                view,
                CertificateSecretBuilder.Leaf(view, issue),
                cancellation
            ),
            Step.RefreshPod refresh => await writer.PatchAsync(
                ObjectWriter.Key(view, refresh.Pod),
                Fields.Annotation(refresh.Uid, Annotations.Certificates, refresh.Contents),
                caches.Pods,
                cancellation
            ),
            Step.OwnSecret own => await writer.OwnAsync<V1Secret>(
                view,
                (own.Secret, own.Uid, own.Owned),
                cache: null,
                cancellation
            ),
            Step.DeleteSecret delete => await writer.DeleteAsync<V1Secret>(
                ObjectWriter.Key(view, delete.Secret),
                delete.Uid,
                cancellation
            ),
            Step.DeleteManagedCertificate delete => await writer.DeleteAsync<ManagedCertificate>(
                ObjectWriter.Key(view, delete.Certificate),
                delete.Uid,
                cancellation
            ),
            _ => throw new InvalidOperationException($"{step.GetType().Name} is no step about certificates"),
        };

    /// <summary>Of an authority that seems to be missing. One that is there all the same has lost the labels by which
    /// it is found, and gets them back: members trust its key, and no other rule acts while it is missing.</summary>
    async Task<string?> CreateAsync(ClusterView view, V1Secret rendered, CancellationToken cancellation)
    {
        var created = await api.CreateAsync(rendered, cancellation);
        if (created.Error is not { Conflict: true })
            return ObjectWriter.Words(created.Error);
        var key = ObjectWriter.Key(view, rendered.Metadata.Name);
        return
            (await api.GetAsync<V1Secret>(key, cancellation)).Value is { } there
            && ObjectWriter.IsOurs(view, there, rendered)
            ? await writer.PatchAsync<V1Secret>(key, Fields.Labels(there, rendered), cache: null, cancellation)
            : await writer.TakenAsync(view, rendered, cancellation);
    }

    /// <returns>Null, or what went wrong.</returns>
    public async Task<string?> ApplyAsync(ClusterView view, V1Secret rendered, CancellationToken cancellation)
    {
        if (rendered.Metadata.ResourceVersion is not null)
            return await ReplaceDataAsync(view, rendered, cancellation);
        if (
            view.Secret(rendered.Metadata.Name) is null
            && await writer.TakenAsync(view, rendered, cancellation) is { } taken
        )
            return taken;
        return ObjectWriter.Words((await api.ApplyAsync(rendered, cancellation)).Error);
    }

    /// <summary>Of a Secret at a version: a conflict is somebody else's write, to be looked at. It was created, not
    /// applied, so that two could not both make it; an entry that is applied no more would stay, for it is its
    /// creator's as well. A merge patch takes it away.</summary>
    Task<string?> ReplaceDataAsync(ClusterView view, V1Secret rendered, CancellationToken cancellation)
    {
        var there = view.Secrets.FirstOrDefault(secret => secret.Metadata.Name == rendered.Metadata.Name);
        var data = new Fields((there?.Data?.Keys ?? []).Select(entry => KeyValuePair.Create(entry, (object?)null)));
        foreach (var (entry, value) in rendered.Data)
            data[entry] = value;
        return writer.PatchAsync<V1Secret>(
            ObjectWriter.Key(view, rendered.Metadata.Name),
            new Fields
            {
                ["metadata"] = new Fields { ["resourceVersion"] = rendered.Metadata.ResourceVersion },
                ["data"] = data,
            },
            cache: null,
            cancellation
        );
    }
}
