namespace Store.Simulation;

/// <summary>
/// Thrown when a simulation violates a guarantee. The message includes the violation, the time and the command to
/// reproduce it.
/// </summary>
public sealed class SimulationFailureException(string message, Exception? inner = null) : Exception(message, inner);
