using Operator.Controller.Errors;

namespace Operator.Tests;

sealed record TestError(string Text) : ReconcileError(Text);
