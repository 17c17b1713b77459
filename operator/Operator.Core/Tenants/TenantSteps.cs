using k8s;
using k8s.Models;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Tenants;

/// <summary>The single change that a reconcile of a StoreTenant makes. Every step can be repeated safely.</summary>
public closed record TenantStep(string Description)
{
    /// <summary>Returns only the description, because steps contain keys and passwords.</summary>
    public sealed override string ToString() => Description;

    public sealed record SetFinalizer(bool IsPresent)
        : TenantStep($"{(IsPresent ? "adding" : "removing")} the finalizer");

    /// <summary>
    /// Creates an object, or replaces the observed version if the object has a resource version. An object that appears
    /// in the meantime is therefore never overwritten.
    /// </summary>
    public sealed record Write(IKubernetesObject<V1ObjectMeta> Object)
        : TenantStep($"writing {Object.Kind} {Object.Name()}");

    public sealed record Delete(IKubernetesObject<V1ObjectMeta> Object)
        : TenantStep($"deleting {Object.Kind} {Object.Name()}");

    /// <summary>Creates a CA and writes the Secret that <paramref name="BuildSecret"/> returns for it.</summary>
    public sealed record CreateCA(string Name, TimeSpan Validity, Func<Certificate, V1Secret> BuildSecret)
        : TenantStep("creating a CA");

    /// <summary>
    /// Issues a certificate and writes the Secret that <paramref name="BuildSecret"/> returns for it.
    /// </summary>
    public sealed record Issue(
        Certificate Signer,
        string CommonName,
        IReadOnlyList<string> Names,
        TimeSpan Validity,
        Func<KeyPair, V1Secret> BuildSecret
    ) : TenantStep($"issuing a certificate for {CommonName}");

    /// <summary>
    /// Generates a password and writes the Secret that <paramref name="BuildSecret"/> returns for it.
    /// </summary>
    public sealed record CreatePassword(Func<string, V1Secret> BuildSecret) : TenantStep("generating a password");

    /// <summary>A change that is sent to a member of the tenant's cluster.</summary>
    public closed record StoreChange(string Description) : TenantStep(Description);

    /// <summary>Creates the tenant in the store, without an endpoint or users.</summary>
    public sealed record Create(LimitValues Limits) : StoreChange("creating the tenant");

    /// <summary>Sets the tenant's limits and endpoint.</summary>
    public sealed record Save(LimitValues Limits, TenantTls Tls, string KeyPem) : StoreChange("updating the tenant");

    /// <summary>Creates the user and assigns it to the tenant, or sets the password of the tenant's user.</summary>
    /// <param name="Password">The password, or <c>null</c> for a user that authenticates by certificate.</param>
    /// <param name="PasswordVersion">The value to record in the status after the step has succeeded.</param>
    public sealed record SaveUser(bool IsNew, string User, string? Password, string? PasswordVersion)
        : StoreChange($"{(IsNew ? "creating" : "setting the password of")} user {User}");

    public sealed record SetSuspended(bool IsSuspended)
        : StoreChange($"{(IsSuspended ? "suspending" : "resuming")} the tenant");

    public sealed record DeleteUser(string User) : StoreChange($"deleting user {User}");

    public sealed record DeleteData() : StoreChange("deleting the tenant's data");
}

/// <summary>A certificate and its private key, in PEM format.</summary>
public readonly record struct KeyPair(string Pem, string KeyPem)
{
    /// <summary>Omits the private key, so that it is never logged.</summary>
    public override string ToString() => nameof(KeyPair);
}

/// <summary>The next step, or the Ready condition if there is no step. A step of a move can have both.</summary>
public sealed record TenantPlan(TenantStep? Step, ConditionValue? Ready)
{
    /// <summary>What a move is waiting for. If there is also a step, that step is retried until this clears.</summary>
    public ConditionValue? Move { get; init; }

    public static implicit operator TenantPlan(TenantStep step) => new(step, Ready: null);

    public static implicit operator TenantPlan(ConditionValue ready) => new(Step: null, ready);
}
