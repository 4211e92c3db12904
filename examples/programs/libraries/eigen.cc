#include <Eigen/Dense>
#include <Eigen/Sparse>
#include <iostream>
#include <unsupported/Eigen/MatrixFunctions>

int main() {
    using namespace Eigen;
    MatrixXd a = MatrixXd::Random(24, 24), square = a * a.transpose();
    SimplicialLDLT<SparseMatrix<double>> solver(square.sparseView());
    std::cout << SelfAdjointEigenSolver<MatrixXd>(square).eigenvalues() << '\n'
              << solver.solve(a.col(0)).norm() << ' ' << a.exp().trace() << '\n'
              << a.cast<float>().cwiseMin(0.5f).cwiseMax(-0.5f).sum() << '\n';
}
