namespace Store.Replication.Following;

/// <summary>
/// Specifies why a source cannot be used, in more detail than a link's problem. <c>store migrate</c> reports the name
/// at <c>/status</c>, and the operator chooses its advice by that name.
/// </summary>
public enum SourceFailure
{
    Failed,
    Unreachable,
    ConnectionClosed,
    CertificateRejected,
    LoginRejected,
    CredentialsInvalid,
    TooOld,
    CircularDependency,
}
