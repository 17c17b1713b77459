using System.Collections.Concurrent;
using System.Net;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Observers;

/// <summary>Reads the Secrets of a cluster's certificates, and cert-manager's Certificates where it signs.</summary>
/// <remarks>They are listed rather than watched, because a restricted installation can read Secrets only in some
/// namespaces. An unchanged Secret stays the same object, so that its certificates are parsed once.</remarks>
sealed class CertificateObserver(KubeApi api)
{
    /// <summary>How long an idle cluster goes without a list. The API server reads all Secrets of the namespace for
    /// each, which is too expensive for every reconcile of every cluster.</summary>
    static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<ObjectKey, IReadOnlyList<V1Secret>> last = new();

    /// <summary>The StoreCluster's resource version at the last list, while every reconcile since was idle.</summary>
    readonly ConcurrentDictionary<ObjectKey, (string Version, DateTime ListedAt)> current = new();

    /// <summary>The view with what was read, or with why it could not be.</summary>
    public async Task<ClusterView> AddToAsync(ClusterView view, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(view.Cluster);
        var version = view.Cluster.Metadata.ResourceVersion;
        if (
            current.TryGetValue(key, out var listed)
            && listed.Version == version
            && view.ObservedAt - listed.ListedAt < IdleInterval
        )
            return view with { Secrets = last[key] };
        Invalidate(key);
        view = await ListAsync(view, cancellation);
        // Other issuers' Secrets change without the operator, and it may be waiting for that.
        if (
            view.Tls is { SecretsError: null, ExternalSecrets.Count: 0 }
            && TlsSides.All.All(side => view.Spec.Issuer(side).IsSelfSigned)
        )
            current[key] = (version, view.ObservedAt);
        return view;
    }

    /// <summary>The next reconcile lists the Secrets again.</summary>
    public void Invalidate(ObjectKey key) => current.TryRemove(key, out _);

    public void Forget(ObjectKey key)
    {
        Invalidate(key);
        last.TryRemove(key, out _);
    }

    async Task<ClusterView> ListAsync(ClusterView view, CancellationToken cancellation)
    {
        var response = await api.ListAsync<V1Secret>(
            view.Namespace,
            $"{Labels.Cluster}={view.Name}",
            fields: null,
            cancellation
        );
        if (response.Error is { } error)
            return Refused(view, error);
        // Taken for missing, it would be made anew.
        if (
            response.Value!.Unreadable.FirstOrDefault(flaw => ReservedNames.Contains(view.Name, flaw.Key.Name)) is
            { } flaw
        )
            return view.With(view.Tls with { SecretsError = $"Secret {flaw.Key.Name}: {flaw.Why}" });
        // They stay in memory until the next pass, and anybody may have given the label to others.
        var read = response
            .Value.Items.Where(secret => ReservedNames.Contains(view.Name, secret.Metadata.Name))
            .ToList();
        foreach (var name in ProvidedCertificates.Names(view.Spec))
        {
            var one = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
            if (one.Error is { NotFound: false } refused)
                return Refused(view, refused);
            if (one.Value is { } secret && read.All(other => other.Metadata.Name != name))
                read.Add(secret);
        }

        var known = Known(ObjectKey.Of(view.Cluster), read);
        var external = known
            .Where(secret => !IsOurs(secret))
            .ToDictionary(secret => secret.Name(), StringComparer.Ordinal);
        view = view with { Secrets = [.. known.Where(IsOurs)] };
        return await AddManagedAsync(view.With(view.Tls with { ExternalSecrets = external }), cancellation);
    }

    /// <summary>A lack of rights lasts, and so does a Secret that is too large, or too many of them. After anything
    /// else the next pass may know better: this one ends, and status stays as it is.</summary>
    static ClusterView Refused(ClusterView view, ApiError error) =>
        view.With(
            view.Tls with
            {
                SecretsError = error switch
                {
                    { Status: HttpStatusCode.Forbidden } =>
                        $"the operator has no permission for Secrets in namespace {view.Namespace}; add the namespace"
                            + $" to the chart's value rbac.secretNamespaces ({error})",
                    { IsUnreadable: true } => error.Detail,
                    _ => throw new HttpRequestException($"{error}"),
                },
            }
        );

    async Task<ClusterView> AddManagedAsync(ClusterView view, CancellationToken cancellation)
    {
        if (TlsSides.All.All(side => view.Spec.Issuer(side).CertManager is null))
            return view;
        var response = await api.ListManagedAsync<ManagedCertificate>(ObjectKey.Of(view.Cluster), cancellation);
        return response.Error is { } error
            ? view.With(view.Tls with { CertificatesError = Refused(error) })
            : view.With(view.Tls with { Certificates = response.Value!.Items });
    }

    static (Reason, string) Refused(ApiError error) =>
        error.Status switch
        {
            HttpStatusCode.NotFound => (
                TlsReasons.CertManagerMissing,
                "this Kubernetes does not serve certificates.cert-manager.io/v1; install cert-manager, with"
                    + " its CustomResourceDefinitions"
            ),
            HttpStatusCode.Forbidden => (
                TlsReasons.CertManagerForbidden,
                "the operator may not make certificates of cert-manager; set the chart's value"
                    + $" rbac.certManager to true: {error.Detail}"
            ),
            _ => (TlsReasons.CertManagerUnreadable, $"the Certificates cannot be read: {error}"),
        };

    List<V1Secret> Known(ObjectKey cluster, IEnumerable<V1Secret> read)
    {
        var before = last.GetValueOrDefault(cluster) ?? [];
        var known = read.Select(secret =>
                before.FirstOrDefault(same =>
                    same.Metadata.Uid == secret.Metadata.Uid
                    && same.Metadata.ResourceVersion == secret.Metadata.ResourceVersion
                ) ?? secret
            )
            .ToList();
        last[cluster] = known;
        return known;
    }

    static bool IsOurs(V1Secret secret) => secret.GetLabel(Labels.ManagedBy) == Labels.Operator;
}
